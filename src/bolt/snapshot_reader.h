// SnapshotReader: a version of the db as a stream of bytes, the file that bbolt's Tx.WriteTo would
// write.
//
// Meta page 0 with the version's transaction id, meta page 1 with the one before, then every page
// from 2 to the end, read straight from the mapping. Owner: whoever streams; one thread; holds its
// ReadTx. Each page in use is compared with its sum before its first byte goes out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "bolt/read_tx.h"
#include "bolt/stream_check.h"
#include "bolt/whole_reading.h"

namespace etcd::bolt {

class SnapshotReader {
 public:
  explicit SnapshotReader(ReadTx tx);

  // Known before the first byte, and exact.
  std::uint64_t total_bytes() const;
  std::uint64_t position() const { return position_; }
  // The next bytes, at most max_bytes (> 0) of them, fewer at a seam; empty at the end. Valid as
  // long as the reader. The first call reads all branches. Errors: kCorrupt, and then the same for
  // each later call.
  Result<std::string_view> next(std::size_t max_bytes);

 private:
  void leave_behind(std::string_view file);

  ReadTx tx_;
  WholeReading reading_;
  StreamCheck check_;
  Status checked_;
  std::string metas_;
  std::uint64_t position_ = 0;
  std::uint64_t left_ = 0;  // bytes that are marked as not used
};

}  // namespace etcd::bolt
