#include "api/fairness/write_windows.h"

#include <algorithm>

namespace etcd::api {

bool WriteWindow::admits_heavy(const Lane& lane, std::chrono::nanoseconds now) const {
  const std::lock_guard lock(mutex_);
  const bool has_turn = lane.number / 2 == bursts_ % ((lane.lanes + 1) / 2);
  return is_in_burst_ ? has_turn && lane.last_burst != bursts_ : now >= paused_until_;
}

std::uint64_t WriteWindow::begin_heavy(std::int64_t cost, Others others,
                                       std::chrono::nanoseconds now) {
  const std::lock_guard lock(mutex_);
  heavy_cost_ += cost;
  if (!is_in_burst_ && heavy_cost_ >= kBurstCost && others == Others::kActive) {
    is_in_burst_ = true;
    burst_began_ = now;
    ++bursts_;
  }
  return bursts_;
}

void WriteWindow::end_heavy(std::int64_t cost, base::Clock& clock) {
  const std::lock_guard lock(mutex_);
  heavy_cost_ -= cost;
  if (!is_in_burst_ || heavy_cost_ > 0) return;
  is_in_burst_ = false;
  const std::chrono::nanoseconds now(clock.monotonic_ns());
  paused_until_ = now + std::min<std::chrono::nanoseconds>(now - burst_began_, kMaxPause);
}

std::shared_ptr<WriteWindow> WriteWindows::window_of(std::uint64_t key) {
  const std::lock_guard lock(mutex_);
  if (windows_.size() >= sweep_at_) {
    std::erase_if(windows_, [](const auto& entry) { return entry.second.expired(); });
    sweep_at_ = 2 * windows_.size() + 64;
  }
  std::weak_ptr<WriteWindow>& known = windows_[key];
  std::shared_ptr<WriteWindow> window = known.lock();
  if (window == nullptr) known = window = std::make_shared<WriteWindow>();
  return window;
}

void WriteWindows::note_active(std::size_t lane, std::uint64_t client,
                               std::chrono::nanoseconds now) {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  Activity& activity = activity_[lane];
  if (activity.client.load(kRelaxed) != client) {
    activity.other_ns.store(activity.client_ns.load(kRelaxed), kRelaxed);
    activity.client.store(client, kRelaxed);
  }
  activity.client_ns.store(now.count(), kRelaxed);
}

bool WriteWindows::are_others_active(std::uint64_t client, std::chrono::nanoseconds now) const {
  return std::ranges::any_of(activity_, [&](const Activity& activity) {
    const std::int64_t last_ns = activity.client == client ? activity.other_ns : activity.client_ns;
    return now - std::chrono::nanoseconds(last_ns) < kActiveFor;
  });
}

}  // namespace etcd::api
