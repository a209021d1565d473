// Joins small log files into larger ones.
//
// A file is finished once it has three quarters of either size limit, or once the next file does
// not fit into it. Joining never reads a finished file again. A listing shows only compressed
// sizes, so a file that is finished by its decompressed size gets a mark in the archive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

struct MergeOptions {
  LogIndex limit = kMaxIndex;  // Files that end after this index belong to another branch.
  std::size_t min_files = 10;  // Fewer files wait until they have `max_bytes` together.
  std::uint64_t max_bytes = std::uint64_t{4} << 20;
  // The limit of the decompressed size. Releases up to 1.3.0 hold that much in memory.
  std::size_t max_log_bytes = std::size_t{64} << 20;
};

// A file that holds all that its parts hold.
struct JoinedFile {
  std::string name;
  std::vector<std::string> parts;
};

// Reads runs of small files back and stores what they hold as one file each, which it adds to
// `joined`. Chains of version 1 stay as they are. It removes nothing: readers may have listed the
// parts. Errors: those of `store`; kCorrupt, kUnsupported or kNotExist for a file that cannot be
// read, after all others were joined.
Status merge_logs(Store& store, const Chain& chain, const MergeOptions& options,
                  std::vector<JoinedFile>& joined);

}  // namespace etcd::archive
