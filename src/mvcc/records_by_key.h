// RecordsByKey: hands out the records of a db in order of key, and those of one key in order of
// revision, for building the index.
//
// It is a merge sort in memory. Each batch is sorted and packed into a run, where a record takes
// about 13 bytes and the end of its key. The runs are freed while they are merged, so the index can
// grow into their memory.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mvcc/index_records.h"

namespace etcd::mvcc {

struct KeyRecord {
  std::string key;
  ChangeId change;
  Revision created;
  std::int64_t version = 0;
  std::uint32_t value_bytes = 0;
  std::uint32_t sum = 0;
  LeaseId lease;
};

class RecordsByKey {
 public:
  // Batches of this size are sorted within the processor's cache.
  static constexpr std::size_t kBatchBytes = std::size_t{1} << 20;

  // The batch's revisions must follow those of the earlier batches. Call it before pop().
  void add(const IndexRecords& batch);

  bool empty() const { return runs_.empty(); }
  const KeyRecord& front() const { return runs_.front()->record; }
  // Drops the first record, and returns whether the next one has the same key.
  bool pop();
  const std::string& popped_key() const { return popped_key_; }

 private:
  struct Run {
    // Returns false at the end.
    bool read_next();

    Revision base;  // The revisions are stored relative to it.
    std::deque<std::string> chunks = {};
    std::size_t offset = 0;  // The next record begins here in the first chunk.
    KeyRecord record = {};
  };
  static bool comes_later(const std::unique_ptr<Run>& one, const std::unique_ptr<Run>& other);

  std::vector<std::unique_ptr<Run>> runs_;  // It is a heap, with the next record first.
  std::string popped_key_;
};

}  // namespace etcd::mvcc
