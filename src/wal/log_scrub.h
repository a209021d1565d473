// LogScrub: one pass over the segments that a start would need, which it reads from the disk and
// not from the cache, while the log's owner appends to it.
//
// Owner: one thread. A step blocks for the disk. After an error the pass cannot continue.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "wal/segment.h"
#include "wal/segment_reader.h"

namespace etcd::wal {

class LogScrub {
 public:
  // The pass covers the log from the segment that a start at `snapshot` begins with, up to `end`.
  // `files` must outlive it.
  LogScrub(base::FileSystem& files, std::string folder, LogIndex snapshot, Position end);

  // Checks about `bytes` more, and returns how many it has. Errors: kCorrupt for damage, for a
  // missing segment, and for a read that fails; other codes if a file or the folder cannot be
  // opened.
  Result<std::uint64_t> step(std::uint64_t bytes);
  bool is_finished() const { return has_begun_ && names_.empty(); }

 private:
  Status begin();
  Status open_segment();
  Status end_segment();

  base::FileSystem& files_;
  std::string folder_;
  LogIndex snapshot_;
  Position end_;
  bool has_begun_ = false;
  std::deque<SegmentName> names_;  // The first one is being read.
  std::uint32_t crc_ = 0;
  std::unique_ptr<base::File> file_;
  std::optional<SegmentReader> reader_;
};

}  // namespace etcd::wal
