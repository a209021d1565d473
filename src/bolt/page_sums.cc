#include "bolt/page_sums.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "base/crc32c.h"
#include "base/log.h"
#include "bolt/page.h"

namespace etcd::bolt {

namespace {

constexpr std::size_t kMaxLoggedMismatches = 100;

// `bbolt surgery clear-page` sets the count and the overflow of a leaf to 0, and leaves the
// elements and the parent as they are. The elements still show what the header said. If one flipped
// bit could explain the difference, the leaf counts as damaged.
bool is_cleared_by_surgery(std::string_view page) {
  const PageHeader header = load_page_header(&page.front());
  if (header.flags != kLeafPage || header.count != 0 || header.overflow != 0) return false;
  const auto elements_bytes = load<std::uint32_t>(page.data() + kPageHeaderBytes + 4);
  if (elements_bytes == 0 || elements_bytes % kElementBytes != 0 ||
      elements_bytes > page.size() - kPageHeaderBytes) {
    return false;
  }
  const std::uint64_t last = kPageHeaderBytes + elements_bytes - kElementBytes;
  std::uint64_t end = last;
  for (const int field : {4, 8, 12}) end += load<std::uint32_t>(page.data() + last + field);
  const bool had_overflow = end > page.size();
  return had_overflow || !std::has_single_bit(elements_bytes);
}

}  // namespace

PageSum page_sum(std::string_view page) {
  return std::max<PageSum>(base::crc32c(0, page.substr(sizeof(PageId::value))), 1);
}

bool matches_sum(std::string_view page, PageSum sum) {
  return sum == kNoSum || page_sum(page) == sum || is_cleared_by_surgery(page);
}

OnMismatch log_mismatches(base::Logger& logger) {
  struct Logged {
    std::mutex mutex;
    std::set<std::string> details;
  };
  return [&logger, logged = std::make_shared<Logged>()](const Error& error) {
    const std::lock_guard lock(logged->mutex);
    if (logged->details.size() == kMaxLoggedMismatches) return;
    if (!logged->details.insert(error.detail).second) return;
    logger.warn("ignored a checksum mismatch", {base::LogField(error)});
  };
}

}  // namespace etcd::bolt
