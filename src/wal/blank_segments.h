// Blank segments: files at the end of a log that have a name but no records, because they are
// empty, full of zeros, or end within their head. A power loss leaves them on disks and file
// systems that reorder or drop synced writes.
//
// The log alone cannot prove that such a file never held entries. So finding and removing are two
// steps, and the caller compares the log with the db between them.
#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "wal/record.h"
#include "wal/segment.h"

namespace etcd::wal {

struct BlankSegments {
  std::vector<std::string> paths;  // newest first; empty as a rule
  // Of the log before them; only set if there are any.
  Snapshot snapshot = {};  // the newest
  LogIndex last_index = {};
};

Result<bool> is_blank(base::FileSystem& files, const std::string& folder, const SegmentName& name);

// Changes nothing. kCorrupt if the name of a blank segment shows that entries or segments are lost,
// or if the log before it is damaged.
Result<BlankSegments> find_blank_segments(base::FileSystem& files, const std::string& folder);

// Removes them durably. May be cut short by a crash and repeated.
Status remove_blank_segments(base::FileSystem& files, const BlankSegments& blank);

}  // namespace etcd::wal
