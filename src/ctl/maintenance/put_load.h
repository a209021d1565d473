// PutLoad: puts random keys with a prefix over many connections and measures the latency, for
// `check`.
//
// Owner: one command. Each connection has at most one put in flight.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"
#include "ctl/session.h"
#include "rpc/loop.h"

namespace etcd::ctl {

struct PutLoadPlan {
  std::string prefix;
  std::size_t connections = 50;
  std::size_t key_bytes = 256;  // without the prefix
  std::size_t value_bytes = 1024;
  std::int64_t puts = 0;        // ends after so many; 0: no limit
  std::int64_t per_second = 0;  // 0: no limit
  base::Duration duration{};    // ends after this time; 0: no limit
};

struct PutLoadResult {
  std::int64_t puts = 0;
  double seconds = 0;
  double slowest = 0;  // in seconds
  double deviation = 0;
  std::map<std::string, std::int64_t> errors = {};
};

class PutLoad {
 public:
  PutLoad(Session& session, PutLoadPlan plan);

  // Regularly calls `on_progress` with the number of puts and the elapsed seconds. After an
  // interrupt it starts no more puts, and returns when those in flight have ended.
  Answer<PutLoadResult> run(const std::function<void(std::int64_t, double)>& on_progress);

 private:
  void start_due();
  void start(client::Client& client);
  bool is_over() const;
  double seconds() const;
  std::string random_key();

  Session& session_;
  const PutLoadPlan plan_;
  std::vector<std::unique_ptr<client::Client>> clients_;
  std::vector<client::Client*> idle_;
  rpc::Timer tick_;
  base::Rng random_;
  std::int64_t begun_ns_ = 0;
  std::int64_t started_ = 0;
  bool is_interrupted_ = false;
  PutLoadResult result_;
  double sum_ = 0, sum_of_squares_ = 0;  // of the puts' seconds
  std::function<void(std::int64_t, double)> on_progress_;
};

}  // namespace etcd::ctl
