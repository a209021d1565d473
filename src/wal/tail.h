// What lies behind the last good record of the last segment: nothing, the torn rest of writes that no sync covered, or damage to what was
// durable. Only a torn rest may be removed. docs/decisions/0001-torn-tail-or-damage.md argues the rules.
#pragma once

#include <cstdint>
#include <string>

#include "base/file.h"
#include "base/result.h"
#include "wal/segment_reader.h"

namespace etcd::wal {

struct Tail {
  std::uint64_t end = 0;   // behind the last good record
  std::uint64_t used = 0;  // behind the last byte that is not zero; at least `end`

  bool is_torn() const { return used > end; }
};

// Looks behind the point where `reader`, which has come to its end in `file`, stopped. Changes nothing. kCorrupt for damage; the text says where
// and why.
Result<Tail> judge_tail(base::File& file, const SegmentReader& reader);

// True if the file ends, or holds only zeros, from some point within the records that each segment
// begins with. Changes nothing.
Result<bool> ends_within_head(base::File& file);

// True if a failed write of `bytes` at `offset` has left a sector half written. If that write were
// repeated, a power loss could leave this sector as it is and later ones whole, which reads as
// damage. Changes nothing.
Result<bool> has_stopped_within_sector(base::File& file, std::uint64_t offset,
                                       std::string_view bytes);

// Keeps a copy of the file as <path>.broken, if the disk has room for one, and cuts the file at
// tail.end, durably. May be cut short by a crash and repeated.
Status remove_torn_tail(base::FileSystem& files, base::File& file, const Tail& tail);

// The error for damage at the point where `reader` stopped.
Error damage(const base::File& file, const SegmentReader& reader, const std::string& proof = {});

}  // namespace etcd::wal
