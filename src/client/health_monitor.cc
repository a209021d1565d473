#include "client/health_monitor.h"

#include <algorithm>
#include <utility>

namespace etcd::client {

namespace {

constexpr std::chrono::milliseconds kMonitorTick{250};

}  // namespace

HealthMonitor::Entry::Entry(const std::shared_ptr<HealthMonitor>& monitor, Kind kind,
                            rpc::Timer& on_trouble)
    : monitor_(monitor), kind_(kind) {
  if (!monitor) return;
  place_ = monitor->calls_.insert(monitor->calls_.end(), &on_trouble);
  if (kind_ == Kind::kWatch) ++monitor->watches_;
  expect_answer();
}

HealthMonitor::Entry::~Entry() {
  const auto monitor = monitor_.lock();
  if (!monitor) return;
  monitor->calls_.erase(place_);
  if (kind_ == Kind::kWatch) --monitor->watches_;
  if (is_waiting_) --monitor->waiting_calls_;
}

void HealthMonitor::Entry::expect_answer() {
  const auto monitor = monitor_.lock();
  if (!monitor || std::exchange(is_waiting_, true)) return;
  ++monitor->waiting_calls_;
  if (std::exchange(monitor->is_answer_owed_, true)) return;
  monitor->quiet_since_ = monitor->now();
  monitor->schedule();
}

void HealthMonitor::Entry::note_answer() {
  const auto monitor = monitor_.lock();
  if (!monitor) return;
  if (std::exchange(is_waiting_, false)) --monitor->waiting_calls_;
  monitor->is_answer_owed_ = monitor->waiting_calls_ > 0;
  monitor->quiet_since_ = monitor->answered_at_ = monitor->now();
  monitor->check_pause_ = kLateAfter;
  monitor->schedule();
}

bool HealthMonitor::Entry::has_trouble() const {
  const auto monitor = monitor_.lock();
  return monitor && !monitor->is_healthy();
}

std::chrono::nanoseconds HealthMonitor::Entry::silence() const {
  const auto monitor = monitor_.lock();
  return monitor ? monitor->silence_ : std::chrono::nanoseconds();
}

HealthMonitor::HealthMonitor(rpc::Loop& loop, rpc::GrpcConnection& connection,
                             std::function<void()> on_recovery)
    : loop_(loop), connection_(connection), on_recovery_(std::move(on_recovery)) {}

bool HealthMonitor::verify() {
  if (!is_healthy()) return false;
  if (now() - answered_at_ < kMaxCheckPause) return true;
  if (!check_) start_check();
  return false;
}

std::chrono::nanoseconds HealthMonitor::now() const {
  return std::chrono::nanoseconds(loop_.clock().monotonic_ns());
}

std::optional<std::chrono::nanoseconds> HealthMonitor::next_check() const {
  if (!is_ready_) return checked_at_ + kMaxCheckPause;
  if (is_answer_owed_) return quiet_since_ + check_pause_;
  if (watches_ > 0) return quiet_since_ + kWatchCheckPause;
  return std::nullopt;
}

// A timer that is too early stays, so that a busy connection does not restart it for each call.
void HealthMonitor::schedule() {
  const auto at = check_ || !is_ready_ ? now() + kMonitorTick : next_check();
  if (!at || (timer_.started() && tick_at_ <= *at)) return;
  tick_at_ = *at;
  loop_.timers().start(timer_, at->count());
}

void HealthMonitor::tick() {
  if (!connection_.takes_calls()) return;
  if (check_) {
    count_silence();
  } else if (const auto at = next_check(); at && *at <= now()) {
    start_check();
  }
  if (!is_healthy()) {
    for (rpc::Timer* const on_trouble : calls_) loop_.timers().start(*on_trouble, 0);
  }
  schedule();
}

// Silence is counted in ticks, so that the time in which the loop did not run blames no member.
void HealthMonitor::count_silence() {
  const bool was_silent = is_silent();
  const bool has_progressed = check_ && check_->has_progressed(connection_.traffic());
  silence_ = has_progressed ? std::chrono::nanoseconds() : silence_ + kMonitorTick;
  if (was_silent && has_progressed) on_recovery_();
}

void HealthMonitor::start_check() {
  check_.emplace(connection_, [this](bool is_ready) { on_checked(is_ready); });
  timer_.cancel();
  schedule();
}

void HealthMonitor::on_checked(bool is_ready) {
  const bool was_healthy = is_healthy();
  check_.reset();
  silence_ = {};
  is_ready_ = is_ready;
  is_answer_owed_ = waiting_calls_ > 0;
  quiet_since_ = answered_at_ = checked_at_ = now();
  check_pause_ = is_answer_owed_
                     ? std::min<std::chrono::nanoseconds>(check_pause_ * 2, kMaxCheckPause)
                     : kLateAfter;
  schedule();
  if (!was_healthy) on_recovery_();
}

}  // namespace etcd::client
