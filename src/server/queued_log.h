// QueuedLog: passes log lines to an output on a thread of its own. If the reader of the output
// stops reading, or its disk hangs, no other thread waits.
//
// Lines wait in a bounded queue. When it is full, the oldest lines are dropped, so that the last
// lines of a process are kept. A line in their place says how many they were.
//
// Safe from any thread. If the system refuses the thread, write() writes the line itself.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/log.h"
#include "member/threads.h"

namespace etcd::server {

class QueuedLog : public base::LogSink {
 public:
  // `clock` must outlive the log. The destructor waits for the line that is being written.
  QueuedLog(std::shared_ptr<base::LogSink> output, std::size_t max_bytes, base::Clock& clock);

  void write(std::string_view line) override;
  // Sets the format of the line that counts dropped lines.
  void set_format(base::LogFormat format);
  // Waits until the output has all lines, but not past `deadline`. Returns whether it has them.
  // A signal handler may call it.
  bool flush(std::chrono::steady_clock::time_point deadline) const;

 private:
  bool write_next();

  const std::shared_ptr<base::LogSink> output_;
  const std::size_t max_bytes_;
  base::Clock& clock_;
  bool has_thread_ = false;
  std::atomic<bool> is_drained_{true};  // It changes under the mutex.

  std::mutex mutex_;  // It guards the members down to `format_`.
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;
  std::uint64_t dropped_ = 0;
  base::LogFormat format_ = base::LogFormat::kJson;

  member::StageThread thread_;
};

// The queues of a process: one for each output, so that an output that hangs delays no other.
// Owner: main(). flush() is safe from any thread once all queues are made.
class LogQueues {
 public:
  explicit LogQueues(base::Clock& clock) : clock_(clock) {}

  // Returns the queue in front of `output`.
  std::shared_ptr<base::LogSink> queue_for(const std::shared_ptr<base::LogSink>& output,
                                           base::LogFormat format);
  // Call it before the process exits. Waits for the outputs, for two seconds at most.
  void flush() const;
  // Makes a crash, or a signal that ends the process, call flush() first. Call it once, when all
  // queues are made; the object must then live as long as the process.
  void flush_on_signals() const;

 private:
  base::Clock& clock_;
  std::map<const base::LogSink*, std::shared_ptr<QueuedLog>> queues_;
};

}  // namespace etcd::server
