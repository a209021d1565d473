// RecordScan: reads the records of the key bucket in order, and refuses any record that no member
// can have written.
//
// Owner: one thread. Errors: kCorrupt; the scan cannot continue after one.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "bolt/cursor.h"
#include "bolt/read_tx.h"
#include "bolt/whole_reading.h"
#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {

// kCorrupt for a revision that no store reaches by counting: the next one might overflow.
Status check_bounds(const RevisionPair& revision);

// The change that the record under the cursor holds. Errors: kCorrupt.
Result<ChangeId> change_at(const bolt::Cursor& cursor);

class RecordScan {
 public:
  // Reads all records, and has the disk read ahead. `db` must outlive the scan.
  RecordScan(const bolt::ReadTx& db, const bolt::BucketView& keys);
  // Reads from the cursor's record to the last one.
  RecordScan(const bolt::ReadTx& db, const bolt::Cursor& from);

  // Moves to the next record; false after the last one.
  Result<bool> next();
  const ChangeId& change() const { return change_; }
  const KeyValue& kv() const { return kv_; }
  std::string_view record() const { return record_; }

 private:
  bolt::Cursor cursor_;
  std::optional<bolt::WholeReading> read_ahead_;
  std::uint64_t unread_bytes_;  // The records cannot be larger than the file.
  ChangeId change_{.revision = {Revision(-1), 0}};
  KeyValue kv_;
  std::string_view record_;
};

}  // namespace etcd::mvcc
