// Lane: what the services keep for one event loop, so that the requests of one pass share it: the loop's Proposer and one look at the node.
//
// Owner of a Lane: its loop's thread. Lanes is built before the loops run and finds the lane of the thread that asks.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "api/client_kind.h"
#include "api/fairness/busy_keys.h"
#include "api/fairness/client_slots.h"
#include "api/fairness/read_turns.h"
#include "api/fairness/write_queues.h"
#include "api/loop/caller.h"
#include "api/loop/cold_reads.h"
#include "api/loop/leader_leases.h"
#include "api/loop/long_wait.h"
#include "api/loop/loop_hub.h"
#include "apply/response.h"
#include "auth/view_cell.h"
#include "base/metrics.h"
#include "node/node.h"
#include "node/peers/survey.h"
#include "rpc/client_memory.h"
#include "rpc/loop.h"
#include "rpc/wait.h"

namespace etcd::api {

class QuotaTable;

class Lane {
 public:
  using AfterBarrier = base::UniqueFunction<void(const Status&)>;

  // `number` is below windows.lanes().
  Lane(rpc::Loop& loop, node::Node& node, const Options& options, const WatchMetrics& metrics,
       WriteWindows& windows, std::atomic<std::size_t>& lease_questions, std::size_t number);

  rpc::Loop& loop() { return loop_; }
  watch::Hub& hub() { return hub_.hub(); }
  // Returns when the hub's current or last step began.
  std::chrono::nanoseconds hub_step_began() const { return hub_.step_began(); }
  // Proposes a client's write once its window has room. See WriteQueues::write().
  // The proposal's callback holds the call.
  void write(const rpc::CallInfo& call, std::int64_t cost, node::Proposal proposal,
             WritePurpose purpose = WritePurpose::kData);
  // The same for one of the several writes of a call. The proposal names its requester.
  void write_step(const rpc::Origin& origin, std::int64_t cost, node::Proposal proposal) {
    writes_.write(origin, cost, std::move(proposal), now());
  }
  // Notes that the call waits for the log or for the apply thread, although it does not write.
  void note_active(const rpc::CallInfo& call) { writes_.note_active(call.client(), now()); }
  void note_keys(const rpc::CallInfo& call, const KeyUse& use) {
    busy_keys_.note(call, use, now());
  }
  const BusyKeys& busy_keys() const { return busy_keys_; }
  // For proposals that no window holds up. Gathers; the loop hands over at the end of the pass.
  void propose(node::Proposal proposal) { proposer_->propose(std::move(proposal)); }
  // Likewise.
  LeaderLeases& leases() { return leases_; }
  // Calls back on this loop, in a later pass, when the node's newest view is linearizable as of
  // now, or with the error of Node::read_barrier(). The callers of one pass share one barrier.
  void after_read_barrier(node::Requester requester, AfterBarrier done) {
    readers_[static_cast<std::size_t>(requester)].push_back(std::move(done));
  }

  // These are for the lane's tasks. wait_for() calls begin(callback): see rpc::Wait.
  template <typename T = void>
  rpc::Wait<T> wait_for(auto&& begin) {
    return rpc::Wait<T>(loop_, begin);
  }
  rpc::Wait<> read_barrier(node::Requester requester);
  // Proposes a request of the member itself.
  rpc::Wait<base::Rope> propose(node::RequestKind kind, std::string request,
                                std::int64_t deadline_ns);
  rpc::Wait<node::PeerResponse> ask_peer(node::PeerRequest request);
  // See node::survey().
  rpc::Wait<std::vector<node::MemberReport>> survey(const std::vector<cluster::Member>& members,
                                                    const node::PeerRequest& request);
  rpc::Task<> sleep_for(std::chrono::nanoseconds time) { return rpc::sleep_for(loop_, time); }

  // As of this pass.
  const node::NodeStatus& status();
  const node::DbStatus& db_status();
  std::size_t member_count();  // At least 1.
  // The newest there is. Until the next call.
  const auth::View& users() { return users_.get(); }
  CallerMemory& callers() { return callers_; }
  // `term` is that of the view which the response was read from, and never raft's current term:
  // clients recognize a stale member by it. See docs/internals/behaviour.md#response-headers.
  apply::ResponseHeader header(Revision revision, Term term);
  apply::ResponseHeader header(const mvcc::ReadView& view) {
    return header(view.revision(), view.term());
  }
  // See LoopHub::term().
  Term watched_term() const { return hub_.term(); }

  // Series of etcd_server_client_requests_total by client version, looked up without a lock.
  struct RequestCounts {
    std::string last_version;
    base::Counter last;
    std::unordered_map<std::string, base::Counter> by_version;
  };
  RequestCounts unary_counts;
  RequestCounts stream_counts;
  // The apply thread copies these lists, so a flood of them would delay all writes and renewals.
  ClientSlots lease_lists{1};
  ClientSlots lease_key_lists{8};
  // Reads and writes with large answers wait here.
  rpc::MemoryQueue answer_memory;
  ColdReads cold_reads;
  // PrefixQuotas keeps its newest table here, so that a write takes no lock for it.
  std::shared_ptr<const QuotaTable> quotas;
  LongWaits long_waits;
  rpc::Tasks tasks;  // Api clears them before it destroys the services.

 private:
  std::chrono::nanoseconds now() const { return std::chrono::nanoseconds(loop_.now_ns()); }
  void end_pass();
  void ask_for_readers(node::Requester requester);

  rpc::Loop& loop_;
  node::Node& node_;
  const node::AskPeer& ask_peer_;
  LoopHub hub_;
  std::unique_ptr<node::Proposer> proposer_;
  WriteQueues writes_;
  rpc::Timer writes_timer_{[] {}};  // It only causes a pass, at whose end the queues are served.
  BusyKeys busy_keys_;
  LeaderLeases leases_;
  // The reads of this pass wait here, in one list for each node::Requester.
  std::array<std::vector<AfterBarrier>, 4> readers_;
  auth::ViewReader users_;
  CallerMemory callers_;
  node::NodeStatus status_;
  node::DbStatus db_status_;
  std::size_t member_count_ = 0;  // 0 until it is asked for in this pass.
  bool status_is_fresh_ = false;
  bool db_status_is_fresh_ = false;
};

class Lanes {
 public:
  // All must outlive it. Before the loops run.
  Lanes(const std::vector<rpc::Loop*>& loops, node::Node& node, const Options& options, const WatchMetrics& metrics);

  // The lane of the loop whose thread this is; CHECKs that there is one.
  Lane& here();
  // The same, but it returns null on any other thread.
  Lane* find_here();
  Lane& first() { return *lanes_.front(); }
  const std::vector<std::unique_ptr<Lane>>& all() const { return lanes_; }
  ReadTurns& read_turns() { return read_turns_; }

 private:
  WriteWindows windows_;
  std::atomic<std::size_t> lease_questions_ = 0;  // See LeaderLeases.
  ReadTurns read_turns_;
  std::vector<std::unique_ptr<Lane>> lanes_;
};

}  // namespace etcd::api
