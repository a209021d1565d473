#include "watch/pace.h"

#include <algorithm>
#include <utility>

namespace etcd::watch {

History Pace::next(Revision newest, std::int64_t now_ns) {
  if (std::exchange(newest_, newest) != newest) written_ns_ = now_ns;
  if (now_ns - behind_ns_ > kForgottenNs) worked_ns_ = 0;
  began_ns_ = now_ns;
  history_ = allowed(now_ns);
  return history_;
}

History Pace::allowed(std::int64_t now_ns) const {
  if (worked_ns_ < kGraceNs) return History::kFast;
  if (now_ns - written_ns_ > kQuietNs || patience_ns(now_ns) == 0) return History::kFast;
  return now_ns < due_ns() ? History::kWaits : History::kGentle;
}

// What is left of it.
std::int64_t Pace::patience_ns(std::int64_t now_ns) const {
  if (now_ns - behind_ns_ > kForgottenNs) return kPatienceNs;
  return std::max<std::int64_t>(since_ns_ + kPatienceNs - now_ns, 0);
}

void Pace::ended(std::int64_t now_ns, std::uint64_t bytes, bool is_behind, int loops) {
  const auto shared = [&](std::int64_t ns) { return ns * std::max(loops, 2) / 2; };
  const std::int64_t took_ns = now_ns - began_ns_ + static_cast<std::int64_t>(bytes) * kByteNs;
  if (is_behind) {
    if (now_ns - behind_ns_ > kForgottenNs) since_ns_ = now_ns;
    behind_ns_ = now_ns;
    worked_ns_ += shared(took_ns);
  }
  if (history_ == History::kFast) due_ns_ = 0;
  if (history_ != History::kGentle) return;
  const std::int64_t longest_ns = std::min(kPauses * took_ns, kLongestPauseNs);
  const std::int64_t pause_ns = shared(longest_ns * patience_ns(now_ns) / kPatienceNs);
  due_ns_ = std::max(due_ns_, began_ns_ - kSlackNs) + took_ns + pause_ns;
}

}  // namespace etcd::watch
