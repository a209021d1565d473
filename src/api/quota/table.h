// QuotaTable: the quotas of prefixes as one view has them (base/quota_keys.h), and their use.
//
// Owner: shared by PrefixQuotas, the lanes and the writes in flight. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/quota/window.h"
#include "mvcc/read_view.h"

namespace etcd::api {

// Keys, values and the overhead of each revision, without the keys that no quota applies to.
struct QuotaUse {
  std::int64_t bytes = 0;
  std::int64_t newest_bytes = 0;  // A compaction leaves these.

  // It takes a few searches in the index.
  static QuotaUse below(std::string_view prefix, const mvcc::ReadView& view);
};

struct Quota {
  std::string prefix;
  std::int64_t limit_bytes = 0;
  const Quota* outer = nullptr;  // The quota with the longest prefix of `prefix`.
  std::shared_ptr<QuotaWindow> window = {};
  // The prefix cannot be full while ReadView::written_bytes() is below this.
  mutable std::atomic<std::int64_t> has_room_until = 0;

  // `view` must have the table's version.
  bool is_full(const mvcc::ReadView& view) const;
};

struct InvalidQuota {
  std::string prefix;
  std::string reason;
};

class QuotaTable {
 public:
  // A prefix keeps the window that it has in `previous`, which may be null.
  QuotaTable(const mvcc::ReadView& view, const QuotaTable* previous);

  // See ReadView::quota_version().
  std::uint64_t version() const { return version_; }
  bool empty() const { return by_prefix_.empty(); }
  // Sorted by prefix.
  const std::deque<Quota>& quotas() const { return quotas_; }
  const std::vector<InvalidQuota>& invalid() const { return invalid_; }
  // Returns the quota with the longest prefix that applies to `key`, or null. Its outer ones apply,
  // too.
  const Quota* innermost(std::string_view key) const;

 private:
  struct Entry {
    std::uint64_t word;  // The eight bytes after shared_, which decide most comparisons.
    const Quota* quota;
  };

  const Quota* longest_prefix_of(std::string_view key) const;

  const std::uint64_t version_;
  std::deque<Quota> quotas_;
  std::string_view shared_;  // All prefixes begin with it.
  std::vector<Entry> by_prefix_;
  std::vector<InvalidQuota> invalid_;
};

}  // namespace etcd::api
