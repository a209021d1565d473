#include "api/peers/peer_pages.h"

#include <optional>
#include <string>
#include <utility>

#include "api/errors.h"
#include "api/pages/http_pages.h"
#include "api/peers/hash_comparison.h"
#include "base/whole_number.h"

namespace etcd::api {

namespace {

constexpr std::string_view kPromotePath = "/members/promote/";

int promote_status(const Error& error) {
  switch (error.code) {
    case Errc::kMemberNotFound: return 404;
    case Errc::kMemberNotLearner:
    case Errc::kLearnerNotReady: return 412;
    case Errc::kTimeout: return 408;
    default: return 500;
  }
}

}  // namespace

rpc::HttpFields PeerPages::cluster_field() const { return {{"X-Etcd-Cluster-ID", cluster::to_hex(node_.status().cluster_id)}}; }

void PeerPages::serve(rpc::HttpRequest request, rpc::HttpResponder responder) {
  if (request.path == "/members") return std::move(responder).respond(members(request));
  if (request.path == "/version") return std::move(responder).respond(version_page(node_, request));
  if (request.path == kHashKvPath) return hash_kv(request, std::move(responder));
  if (request.path.starts_with(kPromotePath)) return promote(request, std::move(responder));
  if (request.path == "/downgrade/enabled") return downgrade_enabled(request, std::move(responder));
  std::move(responder).respond(rpc::not_found());
}

rpc::HttpResponse PeerPages::members(const rpc::HttpRequest& request) const {
  if (request.method != "GET") return rpc::method_not_allowed("GET");
  const auto view = node_.cluster();
  // Who wants to join would end over a list that is not whole yet. What is no JSON sends it on to the next URL, also a member of Go's.
  if (view->find(node_.status().member_id) == nullptr) return rpc::plain_error(503, "this member does not know its cluster yet");
  rpc::HttpResponse response{.status = 200, .headers = cluster_field(), .body = base::Rope(cluster::member_list_json(view->members) + "\n")};
  response.headers.emplace_back("Content-Type", "application/json");
  return response;
}

void PeerPages::hash_kv(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  const auto answer = [&](rpc::HttpResponse response) {
    response.headers.push_back(cluster_field().front());
    std::move(responder).respond(std::move(response));
  };
  if (request.method != "GET") return answer(rpc::method_not_allowed("GET"));
  const std::string cluster = request.header("x-etcd-cluster-id");
  if (!cluster.empty() && cluster != cluster_field().front().second) return answer(rpc::plain_error(412, "cluster ID mismatch"));
  if (auto refused = refuse_large(request)) return answer(std::move(*refused));
  const auto wanted = node::HashKvRequest::read(request.body.view());
  if (!wanted) return answer(rpc::plain_error(400, "error unmarshalling request"));
  // The member that asks waits no longer.
  const std::int64_t deadline_ns = clock_.monotonic_ns() + options_.request_timeout_ns;
  const node::NodeStatus status = node_.status();
  const apply::ResponseHeader header{
      .cluster = status.cluster_id, .member = status.member_id, .term = node_.view()->term()};
  wanted->ask(
      node_, deadline_ns,
      [this, header,
       responder = std::move(responder)](const Result<node::HashKvResult>& result) mutable {
        if (!result) {
          logger_.warn("failed to get hashKV", {{"error", text_of(result.error())}});
          return std::move(responder).respond(rpc::plain_error(400, text_of(result.error())));
        }
        rpc::HttpResponse response{.status = 200,
                                   .headers = cluster_field(),
                                   .body = base::Rope(hash_kv_json(header, *result))};
        response.headers.emplace_back("Content-Type", "application/json");
        std::move(responder).respond(std::move(response));
      });
}

void PeerPages::promote(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  const std::string text = request.path.substr(kPromotePath.size());
  const auto id = base::whole_number<std::uint64_t>(text);
  std::optional<rpc::HttpResponse> refused;
  if (request.method != "POST") {
    refused = rpc::method_not_allowed("POST");
  } else if (!id) {
    refused = rpc::plain_error(404, "member " + text + " not found in cluster");
  } else if (const Status may = callers_.check_admin(request.header("authorization")); !may) {
    refused = rpc::plain_error(500, text_of(may.error()));
  }
  if (refused) return std::move(responder).respond(std::move(*refused));
  lanes_.first().tasks.post(promote(MemberId(*id), std::move(responder)));
}

rpc::Task<> PeerPages::promote(MemberId id, rpc::HttpResponder responder) {
  const Status promoted = co_await changes_.promote_here(id, 0);
  rpc::HttpResponse response{.status = 200, .headers = {{"Content-Type", "application/json"}}};
  if (promoted) {
    response.body = base::Rope(cluster::member_list_json(node_.cluster()->members) + "\n");
  } else {
    logger_.warn("failed to promote a member",
                 {{"member-id", cluster::to_hex(id)}, {"error", text_of(promoted.error())}});
    response = rpc::plain_error(promote_status(promoted.error()), promotion_text(promoted.error()));
  }
  response.headers.push_back(cluster_field().front());
  std::move(responder).respond(std::move(response));
}

void PeerPages::downgrade_enabled(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (request.method != "GET") return std::move(responder).respond(rpc::method_not_allowed("GET"));
  node_.read_barrier([this, responder = std::move(responder)](const Status& barrier) mutable {
    rpc::HttpResponse response = barrier ? rpc::HttpResponse{.status = 200, .headers = {{"Content-Type", "text/plain"}}}
                                         : rpc::plain_error(500, "failed linearized read");
    if (barrier) response.body = base::Rope(std::string(node_.cluster()->downgrade.enabled ? "true" : "false"));
    response.headers.push_back(cluster_field().front());
    std::move(responder).respond(std::move(response));
  });
}

}  // namespace etcd::api
