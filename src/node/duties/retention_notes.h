// The notes by which --auto-compaction-retention continues after a restart.
//
// Ages count only the time for which the member has run. No clock is trusted across a restart, so
// notes can delay a compaction, but never bring it forward. Without them the period begins anew.
// Format: docs/internals/formats.md.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"

namespace etcd::node {

struct RetentionNote {
  Revision revision;
  std::chrono::milliseconds age;  // The store has had the revision for so long, or longer.

  friend bool operator==(const RetentionNote&, const RetentionNote&) = default;
};
using RetentionNotes = std::vector<RetentionNote>;  // The oldest comes first.

struct RetentionOwner {
  ClusterId cluster;
  MemberId member;
};

std::string encode_retention_notes(const RetentionOwner& owner, const RetentionNotes& notes);
// Returns no notes if the text is damaged, or of another owner. Leaves out the revisions above
// `present`: the db may have been set back, and other changes may get these revisions.
RetentionNotes decode_retention_notes(std::string_view text, const RetentionOwner& owner,
                                      Revision present);

// Overwrites the file in place, which needs no free space as a rule. It does not sync.
Status write_retention_notes(base::FileSystem& files, const std::string& path,
                             std::string_view text);

}  // namespace etcd::node
