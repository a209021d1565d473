// What a simulated member answers on its peer port, apart from raft's streams.
#include <utility>

#include "base/check.h"
#include "cluster/version.h"
#include "node/peers/hash_kv_page.h"
#include "policy/witness/witness.h"
#include "raft/message_codec.h"
#include "sim/member.h"

namespace etcd::sim {

namespace {

using Respond = std::function<void(const Result<node::PeerResponse>&)>;

node::PeerResponse members_page(node::LocalNode& node) {
  const node::NodeStatus status = node.status();
  const auto view = node.cluster();
  if (view->find(status.member_id) == nullptr) return {.status = 503};
  return {200, cluster::member_list_json(view->members), status.cluster_id};
}

node::PeerResponse take_message(node::LocalNode& node, const std::string& body) {
  auto message = raft::decode_message(base::SharedBytes(body));
  if (!message || message->to != node.status().member_id) return {.status = 412};
  node.receive(std::move(*message));
  return {.status = 204};
}

void serve_hash(node::LocalNode& node, const std::string& body, Respond respond) {
  const auto request = node::HashKvRequest::read(body);
  CHECK(request, body);
  request->ask(node, 0, [respond = std::move(respond)](const Result<node::HashKvResult>& hash) {
    if (!hash) {
      const bool is_future = hash.error().code == Errc::kFutureRevision;
      return respond(node::PeerResponse{
          400, is_future ? "mvcc: required revision is a future revision" : "no hash"});
    }
    respond(node::PeerResponse{200, R"({"hash":)" + std::to_string(hash->hash) +
                                        R"(,"compact_revision":)" +
                                        std::to_string(hash->compact_revision.value) + "}"});
  });
}

// Go's members have these pages too.
void serve_as_etcd(node::LocalNode& node, const node::PeerRequest& request, Respond respond) {
  if (request.target == "/members") return respond(members_page(node));
  if (request.target == "/raft") return respond(take_message(node, request.body));
  if (request.target == node::kHashKvPath)
    return serve_hash(node, request.body, std::move(respond));
  if (request.target == "/version") {
    const std::string version = node.cluster()->cluster_version;
    return respond(node::PeerResponse{200, R"({"etcdcluster":")" + version + R"("})"});
  }
  if (request.target != "/downgrade/enabled") return respond(node::PeerResponse{.status = 404});
  node.read_barrier([respond = std::move(respond)](const Status& passed) {
    respond(node::PeerResponse{passed ? 200 : 500, "false"});
  });
}

node::PeerResponse state_page(const node::MemberState& state) {
  return {200, node::member_state_json(state), state.cluster};
}

}  // namespace

// An offer may arrive twice, or only after later offers and restarts.
void Member::serve_witness(const std::string& body, Respond respond) {
  const bool is_offer = !policy::parse_witness_request(body)->offer.empty();
  if (is_offer) last_offer_ = body;
  if (is_offer && around_.tickets->has_straggler()) {
    around_.scheduler.after(static_cast<std::int64_t>(rng_.below(6 * kSecond)), [this, body] {
      run([&](node::LocalNode&) { managed_->witness()->serve(body, [](const auto&) {}); });
    });
    if (rng_.one_in(8)) return;
  }
  managed_->witness()->serve(body, std::move(respond));
}

void Member::repeat_last_offer() {
  run([&](node::LocalNode&) { managed_->witness()->serve(last_offer_, [](const auto&) {}); });
}

void Member::serve(const node::PeerRequest& request, Respond respond) {
  if (is_repairing()) {
    return respond(request.target == node::kStatePath ? state_page(starting_->starter.state())
                                                      : node::PeerResponse{.status = 503});
  }
  if (!is_up() && answers_as_empty_)
    return respond(state_page({.condition = node::Condition::kEmpty}));
  if (!is_up()) return respond(fail(Errc::kRefused));
  run([&](node::LocalNode& node) {
    if (has_repair_pages() && request.target == node::kDbRequestPath)
      return respond(node::PeerResponse{.status = node.send_db(request.sender) ? 202 : 503});
    if (request.target == policy::kArchivePath) {
      if (paused_until_ns_ <= around_.scheduler.now_ns()) respond(archivist_->page());
      return;
    }
    if (request.target == policy::kWitnessPath)
      return serve_witness(request.body, std::move(respond));
    const bool is_state =
        request.target == node::kStatePath || request.target == node::kProgressPath;
    if (!has_repair_pages() || !is_state) return serve_as_etcd(node, request, std::move(respond));
    node.state([respond = std::move(respond)](const node::MemberState& state) {
      respond(state_page(state));
    });
  });
}

}  // namespace etcd::sim
