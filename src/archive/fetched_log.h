// A log file, fetched from the storage and checked. At most a few MiB of it are in memory.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/catalog.h"
#include "archive/fetched_object.h"
#include "archive/log_format.h"
#include "archive/store.h"
#include "archive/zstd.h"
#include "base/result.h"

namespace etcd::archive {

struct FetchedLog {
  FetchedObject frames;
  std::size_t log_bytes = 0;       // The size after decompression.
  LogIndex to = {};                // Later deltas belong to another branch.
  std::optional<Delta> last = {};  // The last delta up to `to`, without changes and writes.

  Decompressor decompress() { return {frames.read(), kMaxLogBytes}; }
  // Reads the file again, and visits the deltas up to `to` as visit_log() does. A large file is
  // fetched again, which can fail.
  Status for_each(const VisitDelta& visit);
};

// Reads the file once to its end, so that no caller uses a byte of a damaged file. Errors: those of
// `store`; kCorrupt, kUnsupported and kNotExist, whose path is the file's name.
Result<FetchedLog> fetch_log(Store& store, const LogFile& file);
// The same for a search, which needs no second pass. `visit` gets the deltas before the file is
// known to be sound, so the caller must discard its findings after an error. See LogReading for
// `wanted`.
Result<FetchedLog> search_log(Store& store, const LogFile& file, const VisitDelta& visit,
                              std::string_view wanted = {});
// Fails with kUnsupported and the remedy, unless `lock` is kNone.
Status check_unlocked(Lock lock);
// The chain's last file, and before it up to `count` files that have changes of keys. The newest
// comes first.
std::vector<const LogFile*> last_files_with_changes(const Chain& chain, std::size_t count);

}  // namespace etcd::archive
