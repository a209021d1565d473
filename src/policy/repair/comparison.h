// Comparison: every 10 s a member asks the voters for their digests and judges its own state
// (verdict.h). If the state differs, it reports that to Integrity. It proposes and writes nothing.
//
// A member that has just started may have been restored from another snapshot than its peers. So it
// also compares before it serves clients, and retries a few times until it has a verdict.
//
// Owner: ManagedNode. It runs on the worker; any thread may call begin_serving().
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/log.h"
#include "node/board.h"
#include "node/metrics.h"
#include "node/peers/ask_peer.h"
#include "node/stoppable_jobs.h"
#include "policy/repair/verdict.h"

namespace etcd::policy {

class Comparison {
 public:
  static constexpr std::chrono::seconds kInterval{10};

  // The references must outlive the comparison. With an empty `ask`, it does nothing.
  struct Dependencies {
    ClusterId cluster;
    MemberId member;
    node::AskPeer ask;
    node::StoppableJobs& jobs;
    const node::Board& board;
    node::Integrity& integrity;
    node::ComparisonMetrics metrics;
    base::Clock& clock;
    base::Logger& logger;
  };

  explicit Comparison(Dependencies dependencies);

  // Calls `serve` once: after a round, or after a quarter of a second if a voter is silent.
  void begin_serving(std::function<void()> serve);

 private:
  using RoundDone = std::function<void(Verdict::Kind)>;

  void compare_regularly(std::chrono::nanoseconds delay);
  void compare_until_settled(int retries, const std::function<void()>& after_round);
  void compare(RoundDone done);
  void act_on(const Verdict& verdict);
  base::Logger::Fields fields_of(const Verdict& verdict) const;

  Dependencies with_;
  bool has_reported_ = false;
  bool is_disputed_ = false;
};

}  // namespace etcd::policy
