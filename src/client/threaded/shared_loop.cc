#include "client/threaded/shared_loop.h"

#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <cerrno>
#include <utility>

#include "base/check.h"

namespace etcd::client::detail {

// A Turn holds the loop while it exists. It converts to false if the loop was not free.
class SharedLoop::Turn {
 public:
  explicit Turn(SharedLoop& shared) : shared_(shared), is_held_(shared.try_acquire()) {
    // A thread that was canceled in the middle of a pass would leave the loop broken.
    if (is_held_) ::pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state_);
  }
  ~Turn() {
    if (!is_held_) return;
    shared_.release();
    ::pthread_setcancelstate(cancel_state_, nullptr);
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  explicit operator bool() const { return is_held_; }
  // The loop does not survive an exception, so none may reach a caller that would catch it.
  void run_pass(int wait_ms = 0) const noexcept {
    if (!shared_.is_drained_) shared_.loop_.run_once(wait_ms);
  }

 private:
  SharedLoop& shared_;
  const bool is_held_;
  int cancel_state_ = 0;
};

SharedLoopDescriptors::SharedLoopDescriptors()
    : epoll(::epoll_create1(EPOLL_CLOEXEC)),
      alarm(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)) {}

SharedLoop::SharedLoop(rpc::Loop& loop, SharedLoopDescriptors descriptors)
    : loop_(loop),
      io_thread_epoll_(std::move(descriptors.epoll)),
      alarm_(std::move(descriptors.alarm)) {
  CHECK(io_thread_epoll_.is_open() && alarm_.is_open(), errno);
  loop_.watch(alarm_.get(), EPOLLIN, [this](std::uint32_t) {
    std::uint64_t expirations = 0;
    if (::read(alarm_.get(), &expirations, sizeof expirations) > 0) alarm_time_.reset();
  });
  set_io_thread_interest(EPOLL_CTL_ADD, 0);
  release();
}

SharedLoop::~SharedLoop() {
  loop_.unwatch(alarm_.get());
}

void SharedLoop::serve(rpc::Loop::Task clean_up) {
  for (;;) {
    if (const Turn turn{*this}) {
      turn.run_pass();
      while (!is_drained_ && loop_.has_tasks()) turn.run_pass();
      if (is_drained_) return clean_up();
    }
    epoll_event event{};
    CHECK(::epoll_wait(io_thread_epoll_.get(), &event, 1, -1) >= 0 || errno == EINTR, errno);
  }
}

void SharedLoop::close() {
  const std::lock_guard lock(closed_mutex_);
  if (std::exchange(is_closed_, true)) return;
  // This task comes after all that post() has let through.
  loop_.post([this] {
    is_drained_ = true;
    loop_.stop();  // If a caller has the turn, this wakes the I/O thread after it.
  });
}

void SharedLoop::post(rpc::Loop::Task task) {
  const std::shared_lock lock(closed_mutex_);
  if (!is_closed_) loop_.post(std::move(task));
}

void SharedLoop::dispatch(rpc::Loop::Task task) {
  pollfd other_work{.fd = loop_.fd(), .events = POLLIN, .revents = 0};
  if (::poll(&other_work, 1, 0) != 0) return post(std::move(task));
  const Turn turn(*this);
  post(std::move(task));
  if (!turn) return;
  turn.run_pass();
  // Connections write their output in a task of the next pass.
  turn.run_pass();
}

void SharedLoop::try_run_until(const std::atomic<bool>& is_done) {
  const Turn turn(*this);
  while (turn && !is_done && !is_drained_) turn.run_pass(-1);
}

void SharedLoop::wake() {
  if (!runs_here()) post([] {});
}

bool SharedLoop::try_acquire() {
  // After fork(), the child would write to its parent's connections, and take their responses.
  if (::getpid() != process_) return false;
  const std::lock_guard lock(turn_mutex_);
  if (owner_ != std::thread::id()) return false;
  owner_ = std::this_thread::get_id();
  set_io_thread_interest(EPOLL_CTL_MOD, 0);
  loop_.unpark();
  return true;
}

void SharedLoop::release() {
  set_alarm();
  loop_.park();
  const std::lock_guard lock(turn_mutex_);
  owner_ = std::thread::id();
  set_io_thread_interest(EPOLL_CTL_MOD, EPOLLIN);
}

void SharedLoop::set_io_thread_interest(int operation, std::uint32_t events) {
  epoll_event event{.events = events, .data = {}};
  CHECK(::epoll_ctl(io_thread_epoll_.get(), operation, loop_.fd(), &event) == 0, errno);
}

// An alarm that is too early stays: one idle pass costs less than a system call for each request.
void SharedLoop::set_alarm() {
  using std::chrono::milliseconds, std::chrono::nanoseconds;
  const nanoseconds now(loop_.clock().monotonic_ns());
  const milliseconds wait(loop_.timers().wait_ms(now.count()));
  const milliseconds time = std::chrono::floor<milliseconds>(now) + wait;
  if (wait.count() < 0 || (alarm_time_ && *alarm_time_ <= time)) return;
  alarm_time_ = time;
  const std::int64_t time_ns = nanoseconds(time).count();
  const itimerspec setting{.it_interval = {},
                           .it_value = {time_ns / std::nano::den, time_ns % std::nano::den}};
  CHECK(::timerfd_settime(alarm_.get(), TFD_TIMER_ABSTIME, &setting, nullptr) == 0, errno);
}

}  // namespace etcd::client::detail
