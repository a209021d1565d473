#include "api/kv/sorted_range.h"

#include "mvcc/key_value.h"

namespace etcd::api {

Result<mvcc::RangeResult> SortedRange::read_part(const mvcc::ReadView& view,
                                                 const mvcc::RangeOptions& whole,
                                                 std::int64_t max_keys) {
  if (!unread_keys_) {
    TRY_ASSIGN(const mvcc::RangeResult sorted, mvcc::range(view, whole));
    unread_keys_.emplace();
    for (const std::string_view encoded : sorted.kvs) {
      TRY_ASSIGN(const auto kv, mvcc::decode_key_value(encoded));
      unread_keys_->emplace_back(kv.key);
    }
    count_ = sorted.count;
    is_cut_by_limit_ = sorted.more;
  }
  mvcc::RangeResult part;
  part.count = count_;
  mvcc::RangeOptions one = whole;
  one.range_end = {};
  for (; max_keys > 0 && !unread_keys_->empty(); --max_keys, --count_) {
    one.key = unread_keys_->front();
    TRY_ASSIGN(const mvcc::RangeResult found, mvcc::range(view, one));
    for (const std::string_view kv : found.kvs) part.kvs.emplace_back(part.owned.emplace_back(kv));
    unread_keys_->pop_front();
  }
  part.more = is_cut_by_limit_ || !unread_keys_->empty();
  return part;
}

}  // namespace etcd::api
