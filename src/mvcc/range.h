// range(): the read of etcd's Range, on a ReadView.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::mvcc {

class ReadView;
class RecordLoader;

// The numbers are the protocol's.
enum class SortOrder : std::uint8_t { kNone = 0, kAscend = 1, kDescend = 2 };
enum class SortTarget : std::uint8_t { kKey = 0, kVersion = 1, kCreate = 2, kMod = 3, kValue = 4 };

// As in RangeRequest; see there for the meaning of each. `key` must not be empty and the enums must be in range:
// callers check.
struct RangeOptions {
  std::string_view key = {};
  std::string_view range_end = {};
  std::int64_t limit = 0;  // 0 or less: none
  Revision revision = {};  // 0 or less: the view's
  SortOrder sort_order = SortOrder::kNone;
  SortTarget sort_target = SortTarget::kKey;
  bool keys_only = false;
  bool count_only = false;
  Revision min_mod_revision = {};  // each of the four: 0 is no bound
  Revision max_mod_revision = {};
  Revision min_create_revision = {};
  Revision max_create_revision = {};
  // Off: the result's count is of the keys that were looked at. For who reads a range in parts.
  bool with_count = true;
  // Checking the records takes time in proportion to their bytes. A range that has to read more
  // than this fails with kRequestTooLarge.
  std::size_t max_bytes = std::numeric_limits<std::size_t>::max();
  // Off: the records are not compared with their checksums, so only their sizes may be used.
  bool checks_records = true;
  // If it is set, a range that would wait for the disk adds its records there and fails with
  // kRefused.
  RecordLoader* loader = nullptr;
};

struct RangeResult {
  // Encoded KeyValues (mvcc/key_value.h), in the order asked for. Valid as long as both the view and this result live;
  // moving the result keeps them valid.
  std::vector<std::string_view> kvs;
  std::int64_t count = 0;  // keys in range at that revision, whatever limit and filters left out; see with_count
  bool more = false;       // the limit cut something off

  std::deque<std::string> owned;  // bytes made for this result; `kvs` look into them
};

// Errors: kFutureRevision, kCompacted (the compacted revision itself is readable), kCorrupt (the db
// has not what the index says).
//
// Cost: the count is O(log n) when nothing in range changed after the revision, and looks at every
// key near one that did change. One index step and one lookup a key returned; with a sort other
// than ascending by key, or with revision bounds, that holds for every key in range, but the
// memory follows the limit. A sort target
// without an order sorts ascending, before the limit applies. etcd takes the first limit + 1 keys
// and sorts only those. As in etcd, the lease reads 0 with keys_only and a target other than the
// value.
Result<RangeResult> range(const ReadView& view, const RangeOptions& options);

}  // namespace etcd::mvcc
