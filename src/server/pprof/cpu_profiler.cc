#include "server/pprof/cpu_profiler.h"

#include <sys/prctl.h>
#include <sys/time.h>
#include <unwind.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>

#include "base/go_text.h"

namespace etcd::server::pprof {

namespace {

constexpr std::chrono::microseconds kSamplePeriod{10'000};

struct SampleSlot {
  enum class State : std::uint8_t { kFree, kBeingWritten, kFull };

  std::atomic<State> state;
  std::array<char, 16> thread;
  std::size_t depth;
  std::array<std::uintptr_t, 64> frames;
};

// A signal handler can reach only static data. The pages are untouched until the first profile.
struct SampleBuffer {
  std::atomic<bool> is_in_use;
  std::atomic<std::size_t> next;
  std::atomic<std::int64_t> lost;
  std::array<SampleSlot, 1024> slots;
};
SampleBuffer sample_buffer;

_Unwind_Reason_Code add_frame(_Unwind_Context* context, void* argument) {
  SampleSlot& slot = *static_cast<SampleSlot*>(argument);
  int is_interrupted = 0;
  const std::uintptr_t address = _Unwind_GetIPInfo(context, &is_interrupted);
  // The frames before the interrupted one belong to the handler.
  if (slot.depth == 0 && is_interrupted == 0) return _URC_NO_REASON;
  if (address == 0) return _URC_END_OF_STACK;
  // A return address may already lie in the next function.
  slot.frames[slot.depth++] = is_interrupted != 0 ? address : address - 1;
  return slot.depth == slot.frames.size() ? _URC_END_OF_STACK : _URC_NO_REASON;
}

void take_sample(int /*signal*/) {
  SampleSlot& slot = sample_buffer.slots[sample_buffer.next++ % sample_buffer.slots.size()];
  auto expected = SampleSlot::State::kFree;
  if (!slot.state.compare_exchange_strong(expected, SampleSlot::State::kBeingWritten)) {
    ++sample_buffer.lost;
    return;
  }
  const int interrupted_errno = errno;
  (void)::prctl(PR_GET_NAME, slot.thread.data());
  slot.depth = 0;
  (void)_Unwind_Backtrace(add_frame, &slot);
  slot.state = SampleSlot::State::kFull;
  errno = interrupted_errno;
}

bool set_sample_timer(std::chrono::microseconds period) {
  const timeval interval{.tv_sec = 0, .tv_usec = period.count()};
  const itimerval timer{.it_interval = interval, .it_value = interval};
  return ::setitimer(ITIMER_PROF, &timer, nullptr) == 0;
}

}  // namespace

Result<std::unique_ptr<CpuProfiler>> CpuProfiler::start() {
  if (sample_buffer.is_in_use.exchange(true))
    return fail(Errc::kLocked, "cpu profiling already in use");
  std::unique_ptr<CpuProfiler> profiler(new CpuProfiler());
  // The first call initializes libgcc under a lock, which a signal handler must not take.
  (void)_Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
  profiler->collect();  // This drops the last samples of the previous profiler.
  profiler->counts_.clear();
  // The handler stays for ever, because a late SIGPROF would end the process otherwise.
  struct sigaction action {};
  action.sa_handler = take_sample;
  action.sa_flags = SA_RESTART;
  if (::sigaction(SIGPROF, &action, nullptr) != 0 || !set_sample_timer(kSamplePeriod))
    return fail(Errc::kIo, "setitimer: " + base::error_text(errno));
  return profiler;
}

CpuProfiler::~CpuProfiler() {
  (void)set_sample_timer({});
  sample_buffer.is_in_use = false;
}

void CpuProfiler::collect() {
  for (SampleSlot& slot : sample_buffer.slots) {
    if (slot.state != SampleSlot::State::kFull) continue;
    ++counts_[{slot.thread.data(), Stack(slot.frames.begin(), slot.frames.begin() + slot.depth)}];
    slot.state = SampleSlot::State::kFree;
  }
  if (const std::int64_t lost = sample_buffer.lost.exchange(0); lost > 0) counts_[{}] += lost;
}

Profile CpuProfiler::profile() {
  collect();
  Profile profile{.value_types = {{"samples", "count"}, {"cpu", "nanoseconds"}},
                  .period_type = {"cpu", "nanoseconds"},
                  .period = std::chrono::nanoseconds(kSamplePeriod).count(),
                  .duration = std::chrono::steady_clock::now() - begun_};
  for (const auto& [place, count] : counts_)
    profile.samples.push_back({place.second, {count, count * profile.period}, place.first});
  return profile;
}

}  // namespace etcd::server::pprof
