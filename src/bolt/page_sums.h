// Page sums: the checksum of each page, which its parent holds in bytes that bbolt skips.
//
// An element finds its key by an offset, so a page may have a gap between its elements and its
// keys. A branch, and a leaf that has buckets, put kSumsMark and one sum for each element there.
// The meta page holds the sum of the root (meta.h).
//
// Invariant: a sum that is present is never stale. No writer changes a page without writing its
// parent anew, and a writer that knows nothing of sums leaves no gap.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/error.h"
#include "base/ids.h"

namespace etcd::base {
class Logger;
}

namespace etcd::bolt {

using PageSum = std::uint32_t;
// The page has no sum yet, or the reader does not want it checked.
inline constexpr PageSum kNoSum = 0;
inline constexpr std::uint32_t kSumBytes = sizeof(PageSum);
// These are the bytes "SUM1".
inline constexpr std::uint32_t kSumsMark = 0x314D5553;

// PageRef is what a parent says about a page.
struct PageRef {
  PageId page;
  PageSum sum = kNoSum;
};

// Returns the size of the gap in a page with `count` elements.
constexpr std::uint64_t sums_bytes(std::uint64_t count) {
  return kSumBytes * (count + 1);
}

// Returns the CRC-32C of a page and its overflow pages, but 1 for 0. It leaves out the page's id,
// so a page that moves keeps its sum.
PageSum page_sum(std::string_view page);
// Also true for kNoSum, and for a leaf that `bbolt surgery clear-page` has emptied.
bool matches_sum(std::string_view page, PageSum sum);

// If it is set, a checksum that does not match is no error: the reader calls this and continues.
// Any thread may call it.
using OnMismatch = std::function<void(const Error&)>;
// Returns the handler of --checksums=warn, which logs each of the first 100 different mismatches.
// `logger` must outlive all calls.
OnMismatch log_mismatches(base::Logger& logger);

}  // namespace etcd::bolt
