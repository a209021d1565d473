// Clients: connections of the load generator that share one source of requests and one epoll set.
// Owner: the one thread of the program.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "bench/load/connection.h"

namespace etcd::bench {

struct ClientsOptions {
  Connection::Options connection;
  int connections = 1;
  double rate = 0;  // calls a second, each begun when it is due; 0: as many as fit at any time
  // With a rate, calls are due at random moments, as those of many independent clients are.
  std::optional<base::Rng> random_times = {};
};

class Clients {
 public:
  // Connects (blocking). Calls begin with the first step().
  static Result<Clients> open(const ClientsOptions& options, CallSource& source);
  Clients(Clients&& other) noexcept;
  Clients& operator=(Clients&&) = delete;
  ~Clients();

  // The source has no more requests, and all calls have ended.
  bool is_done() const;
  // Begins calls, waits at most `wait_ms` for answers, and handles those that came.
  Status step(int wait_ms);

 private:
  Clients(int epoll, const ClientsOptions& options)
      : epoll_(epoll), rate_(options.rate), random_times_(options.random_times) {}
  double next_gap_ns();
  void wait_for_next_call(int wait_ms) const;
  Status begin_calls();
  void begin_due_calls(std::int64_t now_ns);
  Status flush(std::size_t number);

  int epoll_;
  double rate_;
  std::optional<base::Rng> random_times_;
  std::vector<Connection> connections_;
  std::vector<bool> blocked_;  // by connection: its socket takes no more
  std::int64_t began_ns_ = 0;  // 0: not yet
  double next_call_ns_ = 0;    // With a rate, the next call is due so long after began_ns_.
  std::size_t turn_ = 0;       // the connection that gets the next call
};

}  // namespace etcd::bench
