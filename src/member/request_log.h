// RequestLog: writes the records of requests as lines of JSON, on a thread of its own.
//
// add() is for any thread and never waits for the disk. If too much waits, or a write fails,
// records are dropped and counted, and a line marks the gap. So lines and gaps add up to the
// records that were added.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "api/requests/record.h"
#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "member/settings.h"

namespace etcd::member {

class RequestLog {
 public:
  // Appends whole lines. Returns false if they were not written.
  using Output = std::function<bool(std::string_view lines)>;
  static constexpr std::size_t kMaxWaitingBytes = std::size_t{16} << 20;

  // Returns null without --request-log, and an error if its file cannot be opened. All arguments
  // must live as long as the process.
  static Result<std::unique_ptr<RequestLog>> open(const Config& config, base::FileSystem& files,
                                                  base::Metrics& metrics);
  RequestLog(Output output, base::Counter dropped);
  ~RequestLog() { stop({}); }

  void start();
  void add(api::SharedRecord record);
  // Waits until the remaining records are written, but no longer than `timeout`: a disk may hang.
  void stop(std::chrono::nanoseconds timeout);

 private:
  struct Queue;
  const std::shared_ptr<Queue> queue_;  // The thread shares it.
};

}  // namespace etcd::member
