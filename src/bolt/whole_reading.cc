#include "bolt/whole_reading.h"

#include <utility>

#include "bolt/cache_hints.h"

namespace etcd::bolt {

WholeReading::WholeReading(const Pages& pages, Way way)
    : file_(pages.raw(PageId(0), pages.high_water().value)),
      way_(way),
      is_asked_((file_.size() + kPartBytes - 1) / kPartBytes) {}

std::uint64_t WholeReading::reach(const char* place) {
  const auto first = static_cast<std::uint64_t>(place - file_.data()) / kPartBytes;
  if (std::exchange(last_part_, first) == first) return 0;
  std::uint64_t asked = 0;
  for (std::uint64_t ahead = 0; ahead < kPartsAhead; ++ahead) {
    const std::uint64_t part = way_ == Way::kForward ? first + ahead : first - ahead;
    if (part >= is_asked_.size()) break;  // also before the beginning, where the number wraps
    if (is_asked_[part]) continue;
    is_asked_[part] = true;
    const std::string_view bytes = file_.substr(part * kPartBytes, kPartBytes);
    give_hint(CacheHint::kWillRead, bytes);
    asked += bytes.size();
  }
  return asked;
}

}  // namespace etcd::bolt
