// LoopHub: a loop's watch::Hub, stepped on that loop whenever there is something to tell.
//
// Owner: the loop's Lane. Steps of the hub are tasks of the loop, one at a time: between two of them the loop serves its connections.
#pragma once

#include <chrono>
#include <cstdint>

#include "api/loop/cold_reads.h"
#include "base/metrics.h"
#include "node/node.h"
#include "rpc/loop.h"
#include "rpc/timer_wheel.h"
#include "watch/hub.h"
#include "watch/pace.h"

namespace etcd::api {

// What all loops count together, with etcd's names.
struct WatchMetrics {
  explicit WatchMetrics(base::Metrics& metrics);

  watch::HubMetrics hub;
  // How long a step took in which events were told, and that for each event; a request of a stream; a tick of progress notices.
  base::Histogram step_seconds;
  base::Histogram event_seconds;
  base::Histogram control_seconds;
  base::Histogram progress_seconds;
};

class LoopHub : private watch::Host {
 public:
  // All must outlive it. Before the loop runs.
  LoopHub(rpc::Loop& loop, node::Node& node, ColdReads& cold_reads, const WatchMetrics& metrics);
  ~LoopHub() override;
  LoopHub(const LoopHub&) = delete;
  LoopHub& operator=(const LoopHub&) = delete;

  watch::Hub& hub() { return hub_; }
  std::chrono::nanoseconds step_began() const { return step_began_; }
  // The term of the last view that the hub or one of its streams has read.
  Term term() const { return term_; }

 private:
  mvcc::ReadViewRef view() override;
  void wake() override;
  void report_damage(const Error& error) override;
  void load(mvcc::PageLoad pages, base::UniqueFunction<void()> then) override;
  void on_published();
  void run();
  void step();
  void await_history(std::int64_t now_ns);

  rpc::Loop& loop_;
  node::Node& node_;
  ColdReads& cold_reads_;
  const WatchMetrics& metrics_;
  Term term_ = {};
  watch::Hub hub_;
  bool is_scheduled_ = false;
  std::chrono::nanoseconds step_began_{0};
  watch::Pace pace_;
  rpc::Timer pause_;  // until the next slice of history
  node::ViewSignal signal_;
};

}  // namespace etcd::api
