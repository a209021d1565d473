// IndexComparison: checks, in bounded steps, that an index from a file matches the db's records.
//
// A start from an index file does not read the older records, so it notices neither their damage
// nor a change by a tool such as `bbolt surgery`. The comparison refuses each db that a start
// without the file would refuse, and each index that has other changes than the db. It ignores
// the changes that a compaction may be removing.
//
// Owner: one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/result.h"
#include "mvcc/index.h"
#include "mvcc/read_view.h"
#include "mvcc/record_scan.h"

namespace etcd::mvcc {

class IndexComparison {
 public:
  // The db of `view` must hold all of its changes. The view must outlive the comparison.
  explicit IndexComparison(const ReadView& view);

  // Looks at up to `count` more records or keys; true once all match. Errors: kCorrupt.
  Result<bool> step(std::size_t count);

 private:
  Status compare_next_record(RecordScan& records);
  void count_next_key();

  const ReadView& view_;
  std::optional<RecordScan> records_;  // Empty after the last record.
  IndexCursor keys_;
  // Each record matches another change of the index, so equal counts mean that none is missing.
  std::uint64_t in_db_ = 0;
  std::uint64_t in_index_ = 0;
};

// kCorrupt, with the reason why the index file cannot be used.
tl::unexpected<Error> does_not_fit(std::string_view why);

}  // namespace etcd::mvcc
