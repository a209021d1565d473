#include "archive/check_queue.h"

#include <algorithm>

#include "archive/checker.h"

namespace etcd::archive {

void CheckQueue::begin_round(const Chain& chain) {
  ++round_;
  std::erase_if(tried_, [&](const std::string& folder) {
    return std::ranges::find(chain.bases, folder, &Base::folder) == chain.bases.end();
  });
  std::erase_if(postponed_, [&](const auto& entry) { return !tried_.contains(entry.first); });
}

const Base* CheckQueue::next(const Chain& chain) const {
  const Base* chosen = next_unchecked(chain, tried_);
  if (chosen != nullptr) return chosen;
  std::uint64_t earliest = round_ + 1;
  for (const Base& base : chain.bases) {
    if (!base.is_complete || base.is_checked || base.is_damaged) continue;
    const auto found = postponed_.find(base.folder);
    if (found == postponed_.end() || found->second.due_round >= earliest) continue;
    earliest = found->second.due_round;
    chosen = &base;
  }
  return chosen;
}

void CheckQueue::finish(const Base& base) {
  tried_.insert(base.folder);
  postponed_.erase(base.folder);
}

void CheckQueue::postpone(const Chain& chain, const Base& base, Step failed) {
  tried_.insert(base.folder);
  Postponed& entry = postponed_[base.folder];
  entry.failed_copies = failed == Step::kCopy ? entry.failed_copies + 1 : 0;
  const Base* const checked = newest_base(chain, [](const Base& one) { return one.is_checked; });
  if (checked != nullptr && checked->index >= base.index) entry.pause_rounds *= 2;
  entry.due_round = round_ + entry.pause_rounds;
}

bool CheckQueue::is_unusable(const Base& base) const {
  const auto found = postponed_.find(base.folder);
  return found != postponed_.end() && found->second.failed_copies > 1;
}

}  // namespace etcd::archive
