// EndpointMonitor: tracks which of the gateway's endpoints work, and picks one for each connection.
//
// If there are several endpoints, each is probed all the time. An endpoint that refuses connections
// is inactive for `retry_delay`, or until no other is active. An endpoint that is silent is
// inactive until it answers. Inactive endpoints are still tried as a last resort. A failure
// on the gateway's own side, such as a lack of descriptors or a slow DNS server, is not silence.
//
// Owner: the Gateway, on its loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/rng.h"
#include "proxy/connector.h"
#include "proxy/endpoint_choice.h"
#include "proxy/probe_timing.h"
#include "proxy/tcp_probe.h"
#include "proxy/timing.h"

namespace etcd::proxy {

class EndpointMonitor {
 public:
  struct Options {
    std::vector<Endpoint> endpoints;
    std::chrono::nanoseconds retry_delay{0};  // Zero means five minutes.
    ProbeTiming probes = {};
    RunBlocking run_blocking;
    base::Rng rng;
  };
  // The monitor calls this repeatedly for an endpoint that has been silent for
  // ProbeTiming::disconnect_after, as long as another one answers.
  using OnFrozen = std::function<void(std::size_t endpoint)>;

  // `loop` and `log` must outlive the monitor.
  EndpointMonitor(rpc::Loop& loop, Options options, OnFrozen on_frozen, base::Logger& log);

  // Returns the endpoint that a connection should try next, or nothing if it has tried them all.
  std::optional<std::size_t> next(const std::set<std::size_t>& tried);
  const std::string& address_of(std::size_t endpoint) const {
    return choice_.endpoints()[endpoint].address;
  }
  // Records that a connection to the endpoint could not be opened.
  void note_failure(std::size_t endpoint, const Error& error);

 private:
  struct State {
    std::unique_ptr<TcpProbe> probe;
    std::optional<Time> unanswered_since;
    bool answers = false;
    bool is_silent = false;
    Time retry_at{};
  };

  void tick();
  void start_probe(std::size_t endpoint);
  void on_probe(std::size_t endpoint, const Status& outcome);
  void check_silence(std::size_t endpoint);
  void activate(std::size_t endpoint);
  bool is_active(std::size_t endpoint) const { return choice_.endpoints()[endpoint].is_active; }
  bool has_active() const;

  rpc::Loop& loop_;
  EndpointChoice choice_;
  const std::chrono::nanoseconds retry_delay_;
  const ProbeTiming timing_;
  const RunBlocking run_blocking_;
  const OnFrozen on_frozen_;
  base::Logger& log_;
  std::vector<State> states_;  // The indexes are those of the endpoints.
  rpc::Timer timer_;
};

}  // namespace etcd::proxy
