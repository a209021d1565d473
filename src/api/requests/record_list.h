// RecordList: the newest records of one kind, within a limit of count and of bytes. Any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <utility>
#include <vector>

#include "api/requests/record.h"

namespace etcd::api {

class RecordList {
 public:
  struct Limits {
    std::size_t records = 0;
    std::size_t bytes = 0;
  };
  struct Contents {
    std::int64_t complete_since_wall_ns = 0;
    std::vector<SharedRecord> records;  // The oldest is first.
  };

  RecordList(const Limits& limits, std::int64_t now_wall_ns)
      : limits_(limits), complete_since_wall_ns_(now_wall_ns) {}

  void add(SharedRecord record) {
    const std::lock_guard lock(mutex_);
    bytes_ += record->bytes();
    records_.push_back(std::move(record));
    while (records_.size() > limits_.records || bytes_ > limits_.bytes) {
      bytes_ -= records_.front()->bytes();
      complete_since_wall_ns_ = std::max(complete_since_wall_ns_, records_.front()->wall_ns);
      records_.pop_front();
    }
  }

  // Records may be missing until then.
  void note_gap(std::int64_t until_wall_ns) {
    const std::lock_guard lock(mutex_);
    complete_since_wall_ns_ = std::max(complete_since_wall_ns_, until_wall_ns);
  }

  Contents contents() const {
    const std::lock_guard lock(mutex_);
    return {complete_since_wall_ns_, {records_.begin(), records_.end()}};
  }

 private:
  const Limits limits_;
  mutable std::mutex mutex_;
  std::deque<SharedRecord> records_;
  std::size_t bytes_ = 0;
  std::int64_t complete_since_wall_ns_;
};

}  // namespace etcd::api
