// RequestLog: writes the records of requests as lines of JSON, on a thread of its own.
//
// add() is for any thread and never waits for the disk. If too much waits, or a write fails,
// records are dropped and counted, and a line marks the gap. So lines and gaps add up to the
// records that were added. Another thread searches the files, for one request at a time.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "api/requests/record.h"
#include "api/requests/search.h"
#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "member/settings.h"
#include "member/worker_threads.h"

namespace etcd::member {

class RequestLog {
 public:
  // Appends whole lines. Returns false if they were not written.
  using Output = std::function<bool(std::string_view lines)>;
  static constexpr std::size_t kMaxWaitingBytes = std::size_t{16} << 20;

  // Returns null without --request-log, and an error if its file cannot be opened. All arguments
  // must live as long as the process.
  static Result<std::unique_ptr<RequestLog>> open(const Config& config, base::FileSystem& files,
                                                  base::Metrics& metrics, base::Clock& clock);
  RequestLog(Output output, base::Counter dropped, std::string path = {},
             base::Clock& clock = base::system_clock());
  ~RequestLog() { stop({}); }

  void start();
  void add(api::SharedRecord record);
  // Runs `done` after the search, unless stop_searching() comes first. Any thread.
  void search(api::RequestSearch& search, std::int64_t until_ns, base::UniqueFunction<void()> done);
  void stop_searching();
  // Waits until the remaining records are written, but no longer than `timeout`: a disk may hang.
  void stop(std::chrono::nanoseconds timeout);

 private:
  struct Queue;
  const std::shared_ptr<Queue> queue_;  // The thread shares it.
  const std::string path_;
  base::Clock& clock_;
  std::atomic<bool> may_search_ = true;
  WorkerThreads searcher_{"log-search", 1, clock_};
};

}  // namespace etcd::member
