// A log file, fetched from the storage and checked. Only its compressed bytes stay in memory.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/catalog.h"
#include "archive/log_format.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

struct FetchedLog {
  std::string frames = {};
  std::size_t log_bytes = 0;       // The size after decompression.
  LogIndex to = {};                // Later deltas belong to another branch.
  std::optional<Delta> last = {};  // The last delta up to `to`, without changes and writes.

  // Decompresses the file again, and visits the deltas up to `to` as visit_log() does.
  Status for_each(const VisitDelta& visit) const;
};

// Reads the file once to its end, so that no caller uses a byte of a damaged file. Errors: those of
// `store`; kCorrupt, kUnsupported and kNotExist, whose path is the file's name.
Result<FetchedLog> fetch_log(Store& store, const LogFile& file);
// The same for a search, which needs no second pass. `visit` gets the deltas before the file is
// known to be sound, so the caller must discard its findings after an error. See LogReading for
// `wanted`.
Result<FetchedLog> search_log(Store& store, const LogFile& file, const VisitDelta& visit,
                              std::string_view wanted = {});
// Errors as above, with the object's name.
Result<std::string> fetch_object(Store& store, const std::string& name);
// Puts `name`, an object or the folder of a base, into the error's path and before its text.
tl::unexpected<Error> fail_at(const std::string& name, Error error);
// Fails with kUnsupported and the remedy, unless `lock` is kNone.
Status check_unlocked(Lock lock);
// The chain's last file, and before it up to `count` files that have changes of keys. The newest
// comes first.
std::vector<const LogFile*> last_files_with_changes(const Chain& chain, std::size_t count);
// Whether the file itself is at fault, and not the way to it.
bool is_unreadable(const Error& error);

}  // namespace etcd::archive
