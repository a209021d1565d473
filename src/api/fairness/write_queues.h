// WriteQueues: keeps one lane's writes out of the log while their client's window is full.
//
// A write may be proposed while its client has less than WriteWindow::kSize in flight on all lanes,
// or less than an equal part of that on this lane. So a lane never depends on another to wake it.
// Other writes wait in a queue for each connection, and a client's connections take turns.
// Their calls count in the memory budget, so the server refuses a client that has too many.
// Each raft term has new windows, because proposals that were lost with a leader keep their weight
// until they time out.
//
// Owner: a Lane, on its loop. The callbacks of proposals may run on any thread. Pure: it reads the
// clock that it is given.
// Invariants: a connection's writes are proposed in the order of their arrival; each write is
// answered once; a write that has waited is not proposed after its deadline; the weight of a write
// is returned when it is answered.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "api/fairness/fair_queue.h"
#include "api/fairness/write_windows.h"
#include "base/clock.h"
#include "node/node.h"
#include "rpc/call.h"

namespace etcd::api {

// A client has a second window for compactions, alarms and logins, which never wait for its data.
enum class WritePurpose : std::uint8_t { kData, kMaintenance };

class WriteQueues {
 public:
  struct Dependencies {
    WriteWindows& windows;
    std::size_t lane;  // below windows.lanes()
    node::Proposer& proposer;
    base::Clock& clock;
    std::chrono::nanoseconds timeout;  // No write waits longer: it gets kTimeout.
    std::function<const node::NodeStatus&()> status;
    std::function<void()> wake;  // It has serve() called soon, and runs on any thread.
  };
  // The dependencies and this object must outlive the last answer to a proposal.
  explicit WriteQueues(Dependencies dependencies) : deps_(std::move(dependencies)) {}

  // `proposal` needs a callback; write_cost.h has its `cost`. If the origin's call is canceled or
  // its connection closes while the write waits, the write gets kCanceled. During an outage it may
  // get kCannotServe: see node::is_sent_away().
  void write(const rpc::Origin& origin, std::int64_t cost, node::Proposal proposal,
             std::chrono::nanoseconds now, WritePurpose purpose = WritePurpose::kData);
  // Notes that the client waits for the log without writing, as a lease renewal does.
  void note_active(const rpc::Client& client, std::chrono::nanoseconds now) {
    deps_.windows.note_active(deps_.lane, client.id, now);
  }

  bool has_waiting() const { return !backlogged_.empty(); }
  // Proposes the writes that the windows admit. Call it after write() and after each wake, while
  // has_waiting(). Returns when to call it again at the latest.
  std::chrono::nanoseconds serve();

  // Returns how many clients it keeps state for.
  std::size_t clients() const { return flows_.size(); }

 private:
  struct Waiting {
    rpc::Origin origin;
    std::int64_t cost;
    node::Proposal proposal;
    std::chrono::nanoseconds since;
  };
  // The writes of a flow that were proposed in one term and are not answered yet.
  struct Flight {
    Term term;
    std::shared_ptr<WriteWindow> window;
    std::atomic<std::int64_t> weight = 0;
    std::uint64_t last_burst = 0;
  };
  // The writes of one client and purpose on this lane.
  struct Flow {
    std::uint64_t key = 0;
    std::uint64_t client = 0;
    std::shared_ptr<Flight> flight;
    bool is_backlogged = false;
    WriteWindow::Others others = WriteWindow::Others::kIdle;
    std::chrono::nanoseconds others_checked = std::chrono::nanoseconds::min();
    FairQueue<const rpc::TurnQueue*, Waiting> queue;
  };

  Flow& flow_of(std::uint64_t client, WritePurpose purpose);
  void follow_term(Flow& flow);
  bool has_room(const Flow& flow) const;
  bool admits_heavy(const Flow& flow, std::chrono::nanoseconds now) const;
  void propose(Flow& flow, std::int64_t cost, node::Proposal proposal,
               std::chrono::nanoseconds now);
  void check_others(Flow& flow, std::chrono::nanoseconds now) const;
  void release(Flight& flight, std::int64_t cost, std::int64_t weight);
  void enqueue(Flow& flow, Waiting write);
  bool serve(Flow& flow, std::chrono::nanoseconds now);
  void drop_unwanted(Flow& flow, std::chrono::nanoseconds now);
  void end_wait(Flow& flow, Waiting write, std::chrono::nanoseconds now);

  const Dependencies deps_;
  std::unordered_map<std::uint64_t, std::unique_ptr<Flow>> flows_;  // by Flow::key
  Flow* last_flow_ = nullptr;
  std::size_t sweep_at_ = 0;  // a size of flows_
  std::vector<Flow*> backlogged_;
  std::chrono::nanoseconds next_expiry_ = std::chrono::nanoseconds::min();
  std::atomic<bool> wants_wake_ = false;
};

}  // namespace etcd::api
