// CpuProfiler: samples the call stacks of all threads, 100 times for each second of CPU time.
//
// ITIMER_PROF sends SIGPROF to the thread that is running. The handler unwinds with libgcc, because
// OpenSSL and libc have no frame pointers, and writes into a fixed buffer without locks. Time in
// the kernel counts for the function that made the system call. Owner: one thread. A process has
// one timer, so at most one profiler exists at a time.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/result.h"
#include "server/pprof/profile.h"

namespace etcd::server::pprof {

class CpuProfiler {
 public:
  // Call collect() at least this often, or the buffer can overflow.
  static constexpr std::chrono::milliseconds kCollectInterval{100};

  // Errors: kLocked if another profiler exists; kIo if the system refuses the timer.
  static Result<std::unique_ptr<CpuProfiler>> start();
  ~CpuProfiler();
  CpuProfiler(const CpuProfiler&) = delete;
  CpuProfiler& operator=(const CpuProfiler&) = delete;

  // Empties the buffer.
  void collect();
  // Returns all samples since the start. Those that did not fit into the buffer have no stack.
  Profile profile();

 private:
  CpuProfiler() = default;

  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::map<std::pair<std::string, Stack>, std::int64_t> counts_;  // The string names the thread.
};

}  // namespace etcd::server::pprof
