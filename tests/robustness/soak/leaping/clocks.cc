// Lets the clocks of a program leap. The variable LEAP_FILE names a file with one int64: the
// nanoseconds by which the clocks are ahead of the kernel's. The soak raises that number.
//
// The kernel knows nothing of it. So deadlines are converted, and long sleeps are split.
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <ctime>

#include "base/check.h"
#include "base/running_clock.h"

// NOLINTBEGIN(bugprone-reserved-identifier): the linker prescribes these names.
extern "C" {
decltype(clock_gettime) __real_clock_gettime;
decltype(epoll_wait) __real_epoll_wait;
decltype(sem_clockwait) __real_sem_clockwait;
decltype(pthread_cond_clockwait) __real_pthread_cond_clockwait;
decltype(timerfd_settime) __real_timerfd_settime;
decltype(syscall) __real_syscall;
std::int64_t __real__ZN4etcd4base12RunningClock4tickEv(etcd::base::RunningClock* clock);
}

namespace {

using std::chrono::nanoseconds;
using Offset = std::atomic<std::int64_t>;

constexpr std::chrono::duration<int, std::milli> kMaxSleep{100};

const Offset* file_offset = nullptr;
Offset server_offset = 0;  // It follows the file at each tick of the server's RunningClock.
std::atomic<const Offset*> offset_in_use = &server_offset;

[[gnu::constructor]] void map_leap_file() {
  const char* const path = std::getenv("LEAP_FILE");
  CHECK(path != nullptr, "LEAP_FILE is not set");
  const int file = ::open(path, O_RDONLY);
  const void* const mapping = ::mmap(nullptr, sizeof(Offset), PROT_READ, MAP_SHARED, file, 0);
  CHECK(mapping != MAP_FAILED, path);
  ::close(file);
  offset_in_use = file_offset = static_cast<const Offset*>(mapping);
}

nanoseconds offset() {
  return nanoseconds(offset_in_use.load()->load());
}

nanoseconds from_timespec(const timespec& time) {
  return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

timespec to_timespec(nanoseconds time) {
  return {.tv_sec = time.count() / std::nano::den, .tv_nsec = time.count() % std::nano::den};
}

nanoseconds kernel_time(clockid_t clock) {
  timespec now{};
  __real_clock_gettime(clock, &now);
  return from_timespec(now);
}

bool has_passed(clockid_t clock, const timespec& deadline) {
  return kernel_time(clock) + offset() >= from_timespec(deadline);
}

// The kernel's time at which a sleeper must look at its deadline again.
timespec next_wakeup(clockid_t clock, const timespec& deadline) {
  const nanoseconds now = kernel_time(clock);
  return to_timespec(std::clamp(from_timespec(deadline) - offset(), now, now + kMaxSleep));
}

}  // namespace

extern "C" {

// RunningClock::tick(). The last tick moves with the clock, or the leap would count as a pause.
std::int64_t __wrap__ZN4etcd4base12RunningClock4tickEv(etcd::base::RunningClock* clock) {
  {
    const std::lock_guard lock(clock->mutex_);
    const std::int64_t wanted = *file_offset;
    clock->ticked_ns_ += wanted - offset().count();
    server_offset = wanted;
    offset_in_use = &server_offset;
  }
  return __real__ZN4etcd4base12RunningClock4tickEv(clock);
}

int __wrap_clock_gettime(clockid_t clock, timespec* now) {
  if (clock != CLOCK_MONOTONIC && clock != CLOCK_BOOTTIME && clock != CLOCK_REALTIME)
    return __real_clock_gettime(clock, now);
  *now = to_timespec(kernel_time(clock) + offset());
  return 0;
}

// OpenSSL compares certificates with this time.
std::time_t __wrap_time(std::time_t* result) {
  const std::time_t now = to_timespec(kernel_time(CLOCK_REALTIME) + offset()).tv_sec;
  if (result != nullptr) *result = now;
  return now;
}

int __wrap_epoll_wait(int epoll, epoll_event* events, int count, int timeout_ms) {
  return __real_epoll_wait(epoll, events, count, std::min(timeout_ms, kMaxSleep.count()));
}

int __wrap_sem_clockwait(sem_t* semaphore, clockid_t clock, const timespec* deadline) {
  const timespec wakeup = next_wakeup(clock, *deadline);
  const int result = __real_sem_clockwait(semaphore, clock, &wakeup);
  if (result != 0 && errno == ETIMEDOUT && !has_passed(clock, *deadline)) errno = EINTR;
  return result;
}

int __wrap_pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                  clockid_t clock, const timespec* deadline) {
  const timespec wakeup = next_wakeup(clock, *deadline);
  const int error = __real_pthread_cond_clockwait(condition, mutex, clock, &wakeup);
  return error == ETIMEDOUT && !has_passed(clock, *deadline) ? 0 : error;
}

// Only the client library has such a timer. It is monotonic, and may fire early.
int __wrap_timerfd_settime(int timer, int flags, const itimerspec* setting, itimerspec* old) {
  CHECK(flags == TFD_TIMER_ABSTIME, flags);
  const itimerspec early{.it_interval = {},
                         .it_value = next_wakeup(CLOCK_MONOTONIC, setting->it_value)};
  return __real_timerfd_settime(timer, flags, &early, old);
}

// std::future::wait_for() passes its deadline to the kernel this way.
long __wrap_syscall(long number, long first, long operation, long third, const timespec* deadline,
                    long fifth, long sixth) {
  if (number != SYS_futex || static_cast<int>(operation) != FUTEX_WAIT_BITSET ||
      deadline == nullptr)
    return __real_syscall(number, first, operation, third, deadline, fifth, sixth);
  const timespec wakeup = next_wakeup(CLOCK_MONOTONIC, *deadline);
  const long result = __real_syscall(number, first, operation, third, &wakeup, fifth, sixth);
  if (result != 0 && errno == ETIMEDOUT && !has_passed(CLOCK_MONOTONIC, *deadline)) errno = EINTR;
  return result;
}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier)
