// The files of a log: <sequence:016x>-<first index:016x>.wal, sequence numbers without gaps.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"

namespace etcd::wal {

struct SegmentName {
  std::uint64_t sequence = 0;
  LogIndex first_index;  // no entry in the segment, but a replaced one, has a smaller index

  std::string text() const;
  static std::optional<SegmentName> parse(std::string_view name);
  friend bool operator==(const SegmentName&, const SegmentName&) = default;
};

// Position is a place in a log.
struct Position {
  std::uint64_t sequence = 0;  // It names the segment.
  std::uint64_t offset = 0;
};

// The segments in a folder, oldest first; other files are passed over. Empty where there is no folder.
Result<std::vector<SegmentName>> list_segments(base::FileSystem& files, const std::string& folder);

// Removes the oldest segments until `keep` are left, and stops at the first that a log has open. Returns the paths removed.
// `take` gets each file once its removal is durable; the disk has its space back when it is closed.
Result<std::vector<std::string>> purge_segments(
    base::FileSystem& files, const std::string& folder, std::size_t keep,
    const std::function<void(std::unique_ptr<base::File>)>& take = {});

}  // namespace etcd::wal
