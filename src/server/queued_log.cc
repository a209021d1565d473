#include "server/queued_log.h"

#include <pthread.h>

#include <array>
#include <csignal>
#include <limits>
#include <system_error>
#include <thread>
#include <utility>

namespace etcd::server {

namespace {

// The queue of an output holds about 20,000 lines.
constexpr std::size_t kMaxQueuedLogBytes = std::size_t{4} << 20;
constexpr std::chrono::seconds kLogFlushTimeout(2);
constexpr std::chrono::microseconds kLogFlushPoll(200);

// A signal handler has no other way to its state.
struct SignalFlush {
  const LogQueues* queues = nullptr;
  std::array<struct sigaction, NSIG> earlier_actions = {};
};
SignalFlush g_signal_flush;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

// The signal is blocked until this returns, and then meets the action that it had before.
void flush_and_raise(int signal) {
  g_signal_flush.queues->flush();
  (void)::sigaction(signal, &g_signal_flush.earlier_actions[static_cast<std::size_t>(signal)],
                    nullptr);
  (void)::raise(signal);
}

// The thread starts before the server waits for SIGTERM, and must not get that signal.
bool start_without_signals(member::StageThread& thread) {
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, &before);
  bool is_started = true;
  try {
    thread.start();
  } catch (const std::system_error&) {
    is_started = false;
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return is_started;
}

}  // namespace

QueuedLog::QueuedLog(std::shared_ptr<base::LogSink> output, std::size_t max_bytes,
                     base::Clock& clock)
    : output_(std::move(output)), max_bytes_(max_bytes), clock_(clock), thread_("log", clock) {
  thread_.add([this](std::int64_t now_ns) {
    return write_next() ? now_ns : std::numeric_limits<std::int64_t>::max();
  });
  has_thread_ = start_without_signals(thread_);
}

void QueuedLog::write(std::string_view line) {
  if (!has_thread_) return output_->write(line);
  {
    const std::lock_guard lock(mutex_);
    for (; !lines_.empty() && bytes_ + line.size() > max_bytes_; lines_.pop_front()) {
      bytes_ -= lines_.front().size();
      ++dropped_;
    }
    lines_.emplace_back(line);
    bytes_ += line.size();
    is_drained_ = false;
  }
  thread_.wakeup().notify();
}

void QueuedLog::set_format(base::LogFormat format) {
  const std::lock_guard lock(mutex_);
  format_ = format;
}

bool QueuedLog::flush(std::chrono::steady_clock::time_point deadline) const {
  while (!is_drained_ && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kLogFlushPoll);
  }
  return is_drained_;
}

// Returns false if the queue is empty.
bool QueuedLog::write_next() {
  std::unique_lock lock(mutex_);
  is_drained_ = lines_.empty();
  if (lines_.empty()) return false;
  const std::string line = std::move(lines_.front());
  lines_.pop_front();
  bytes_ -= line.size();
  const std::uint64_t dropped = std::exchange(dropped_, 0);
  const base::LogFormat format = format_;
  lock.unlock();
  if (dropped > 0) {
    base::Logger(output_, base::LogLevel::kWarn, format, clock_)
        .warn("dropped log lines because the log output was too slow", {{"dropped", dropped}});
  }
  output_->write(line);
  return true;
}

std::shared_ptr<base::LogSink> LogQueues::queue_for(const std::shared_ptr<base::LogSink>& output,
                                                    base::LogFormat format) {
  std::shared_ptr<QueuedLog>& queue = queues_[output.get()];
  if (!queue) queue = std::make_shared<QueuedLog>(output, kMaxQueuedLogBytes, clock_);
  queue->set_format(format);
  return queue;
}

void LogQueues::flush() const {
  const auto deadline = std::chrono::steady_clock::now() + kLogFlushTimeout;
  for (const auto& [output, queue] : queues_) queue->flush(deadline);
}

void LogQueues::flush_on_signals() const {
  g_signal_flush.queues = this;
  struct sigaction action {};
  action.sa_handler = flush_and_raise;
  for (const int signal : {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGINT, SIGTERM}) {
    (void)::sigaction(signal, &action,
                      &g_signal_flush.earlier_actions[static_cast<std::size_t>(signal)]);
  }
}

}  // namespace etcd::server
