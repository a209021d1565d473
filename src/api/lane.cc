#include "api/lane.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace etcd::api {

namespace {

// The seam to the other members copies its callbacks.
template <typename T>
auto copyable(rpc::Resume<T> resume) {
  return [shared = std::make_shared<rpc::Resume<T>>(std::move(resume))](Result<T> result) {
    (*shared)(std::move(result));
  };
}

}  // namespace

Lane::Lane(rpc::Loop& loop, node::Node& node, const Options& options, const WatchMetrics& metrics,
           WriteWindows& windows, std::atomic<std::size_t>& lease_questions, std::size_t number)
    : answer_memory(loop, rpc::MemoryKind::kAnswers),
      cold_reads(loop, node, options.page_in_elsewhere),
      tasks(loop),
      loop_(loop),
      node_(node),
      ask_peer_(options.peers.ask),
      hub_(loop, node, cold_reads, metrics),
      proposer_(node.make_proposer()),
      writes_({.windows = windows,
               .lane = number,
               .proposer = *proposer_,
               .clock = loop.clock(),
               .timeout = std::chrono::nanoseconds(options.request_timeout_ns),
               .status = [this]() -> const node::NodeStatus& { return status(); },
               .wake = [&loop] { loop.post([] {}); }}),
      busy_keys_(number),
      leases_(node.make_lease_questions(
                  [&loop](rpc::Loop::Task answers) { loop.post(std::move(answers)); }),
              node, options, loop, lease_questions),
      users_(node.auth_views()) {
  loop_.at_end_of_pass([this] { end_pass(); });
}

void Lane::write(const rpc::CallInfo& call, std::int64_t cost, node::Proposal proposal,
                 WritePurpose purpose) {
  if (proposal.requester == node::Requester::kMember) proposal.requester = requester_of(call);
  proposal.is_canceled = call.origin.is_canceled;
  writes_.write(call.origin, cost, std::move(proposal), now(), purpose);
}

rpc::Wait<> Lane::read_barrier(node::Requester requester) {
  return wait_for([&](auto resume) { after_read_barrier(requester, std::move(resume)); });
}

rpc::Wait<base::Rope> Lane::propose(node::RequestKind kind, std::string request,
                                    std::int64_t deadline_ns) {
  return wait_for<base::Rope>([&](auto resume) {
    propose({kind, base::SharedBytes(std::move(request)), deadline_ns, std::move(resume)});
  });
}

rpc::Wait<node::PeerResponse> Lane::ask_peer(node::PeerRequest request) {
  return wait_for<node::PeerResponse>([&](auto resume) {
    if (!ask_peer_) return resume(fail(Errc::kTimeout));
    ask_peer_(std::move(request), copyable(std::move(resume)));
  });
}

rpc::Wait<std::vector<node::MemberReport>> Lane::survey(const std::vector<cluster::Member>& members,
                                                        const node::PeerRequest& request) {
  return wait_for<std::vector<node::MemberReport>>([&](auto resume) {
    if (!ask_peer_) return resume();
    node::survey(ask_peer_, status().cluster_id, members, copyable(std::move(resume)), request);
  });
}

void Lane::end_pass() {
  if (writes_.has_waiting()) loop_.timers().start(writes_timer_, writes_.serve().count());
  proposer_->submit();
  leases_.submit();
  for (std::size_t i = 0; i < readers_.size(); ++i)
    ask_for_readers(static_cast<node::Requester>(i));
  status_is_fresh_ = false;
  db_status_is_fresh_ = false;
  member_count_ = 0;
}

void Lane::ask_for_readers(node::Requester requester) {
  std::vector<AfterBarrier>& waiting = readers_[static_cast<std::size_t>(requester)];
  if (waiting.empty()) return;
  auto done = [&loop = loop_, readers = std::exchange(waiting, {})](Status barrier) mutable {
    loop.post([readers = std::move(readers), barrier = std::move(barrier)]() mutable {
      for (AfterBarrier& reader : readers) reader(barrier);
    });
  };
  const node::Outage outage = status().outage;
  if (node::is_sent_away(requester, outage)) return done(fail(node::error_of(outage)));
  node_.read_barrier_for(requester, std::move(done));
}

const node::NodeStatus& Lane::status() {
  if (!status_is_fresh_) status_ = node_.status();
  status_is_fresh_ = true;
  return status_;
}

const node::DbStatus& Lane::db_status() {
  if (!db_status_is_fresh_) db_status_ = node_.db_status();
  db_status_is_fresh_ = true;
  return db_status_;
}

std::size_t Lane::member_count() {
  if (member_count_ == 0) member_count_ = std::max<std::size_t>(node_.cluster()->members.size(), 1);
  return member_count_;
}

apply::ResponseHeader Lane::header(Revision revision, Term term) {
  const node::NodeStatus& now = status();
  return {.cluster = now.cluster_id, .member = now.member_id, .revision = revision, .term = term};
}

Lanes::Lanes(const std::vector<rpc::Loop*>& loops, node::Node& node, const Options& options,
             const WatchMetrics& metrics)
    : windows_(loops.size()),
      read_turns_(options.read_elsewhere, options.read_threads, loops.at(0)->clock()) {
  for (rpc::Loop* loop : loops) {
    lanes_.push_back(std::make_unique<Lane>(*loop, node, options, metrics, windows_,
                                            lease_questions_, lanes_.size()));
  }
}

Lane& Lanes::here() {
  Lane* const lane = find_here();
  CHECK(lane != nullptr, "not on a loop's thread");
  return *lane;
}

Lane* Lanes::find_here() {
  for (const auto& lane : lanes_) {
    if (lane->loop().runs_here()) return lane.get();
  }
  return nullptr;
}

}  // namespace etcd::api
