#include "member/threads.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

#include "base/optional_calls.h"

namespace etcd::member {

namespace {

constexpr std::size_t kMaxIoThreads = 16;
constexpr std::size_t kMaxReadThreads = 8;
// A loop keeps a few MiB of buffers, and a read thread builds the result of a whole list.
constexpr std::int64_t kBudgetOfLoop = std::int64_t{64} << 20;
constexpr std::int64_t kBudgetOfReadThread = std::int64_t{256} << 20;

constexpr std::size_t kMaxComputingThreads = 4;
constexpr int kNiceness = 3;  // above the process's own: half a share; with much more a busy neighbour would keep everybody from logging in

// On Linux niceness is each thread's own.
void give_way() {
  const auto self = static_cast<id_t>(::gettid());
  (void)::setpriority(PRIO_PROCESS, self, ::getpriority(PRIO_PROCESS, self) + kNiceness);
}

// A thread that may not lower its priority only competes as others do.
void begin_thread(const std::string& name, Share share) {
  ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str());
  if (share == Share::kHalf && base::may_call(base::OptionalCall::kSetpriority)) give_way();
}

}  // namespace

void StageThread::start(std::function<void()> at_end) {
  thread_ = std::thread([this, at_end = std::move(at_end)] {
    try {
      run();
    } catch (const FatalError&) {
      stopping_.store(true);
    }
    if (at_end) at_end();
  });
}

void StageThread::stop() {
  stopping_.store(true);
  wakeup_.notify();
  if (thread_.joinable()) thread_.join();
}

void StageThread::run() {
  begin_thread(name_, share_);
  while (!stopping_.load(std::memory_order_relaxed)) {
    const std::int64_t now_ns = clock_.monotonic_ns();
    std::int64_t again_ns = std::numeric_limits<std::int64_t>::max();
    for (StageStep& stage : stages_) again_ns = std::min(again_ns, stage(now_ns));
    // A hand-over between two stages of this thread has notified its wakeup: then wait() returns at once and the next round takes it up.
    wakeup_.wait(std::min<std::int64_t>(again_ns - clock_.monotonic_ns(), 1'000'000'000));
  }
}

ProcessClock::ProcessClock() : RunningClock(base::system_clock()) {
  ticker_.add([this](std::int64_t now_ns) {
    tick();
    return now_ns + std::chrono::nanoseconds(kTick).count();
  });
}

void LoopThread::start() {
  thread_ = std::thread([this] {
    begin_thread(name_, share_);
    loop_.run();
  });
}

void LoopThread::stop() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
}

void start_detached_thread(std::string name, Share share, std::function<void()> work) {
  std::thread([name = std::move(name), share, work = std::move(work)] {
    begin_thread(name, share);
    work();
  }).detach();
}

std::size_t io_thread_count(unsigned cores, std::int64_t budget_bytes) {
  const auto affordable = static_cast<std::size_t>(budget_bytes / kBudgetOfLoop);
  return std::clamp<std::size_t>(std::min<std::size_t>(cores / 2, affordable), 2, kMaxIoThreads);
}

std::size_t read_thread_count(unsigned cores, std::int64_t budget_bytes) {
  const auto affordable = static_cast<std::size_t>(budget_bytes / kBudgetOfReadThread);
  return std::clamp<std::size_t>(std::min<std::size_t>(cores / 2, affordable), 2, kMaxReadThreads);
}

std::size_t computing_thread_count(unsigned cores) { return std::clamp<std::size_t>(cores, 1, kMaxComputingThreads); }

}  // namespace etcd::member
