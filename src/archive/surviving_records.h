// SurvivingRecords: finds the newest record of each key, in little memory.
//
// An index of the db would take 100 bytes a key, and servers check archives, too. This takes a bit
// a record, and 16 bytes a key up to a limit; for more keys it reads the db several times.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "archive/rebuild.h"
#include "base/ids.h"
#include "base/result.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

class SurvivingRecords {
 public:
  // So many keys are known at a time, in 512 MiB. With less memory, a db of 30 GB would be read
  // dozens of times.
  static constexpr std::size_t kMaxKeys = std::size_t{32} << 20;

  // Of the bucket `key`, up to `revision`. Errors: kCorrupt, those of `progress`.
  static Result<SurvivingRecords> find(const bolt::BucketView& keys, Revision revision,
                                       const Progress& progress, std::size_t max_keys = kMaxKeys);

  // The n-th record of the bucket is the newest of its key up to the revision, and no deletion.
  bool contains(std::size_t n) const { return n < count_ && survives_[count_ - 1 - n]; }
  bool empty() const { return !any_; }

 private:
  SurvivingRecords() = default;

  std::vector<bool> survives_;  // It goes from the last record to the first.
  std::size_t count_ = 0;
  bool any_ = false;
};

}  // namespace etcd::archive
