// A log file, fetched from the storage and read.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "archive/catalog.h"
#include "archive/log_format.h"
#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

struct FetchedLog {
  std::unique_ptr<const std::string> bytes;
  std::vector<Delta> deltas;  // Their views lie in the decompressed bytes.
};

// Returns the deltas up to `file.to`. If the file lacks the bytes `wanted`, such as a key, the
// deltas come without their changes. Errors: those of `store`; kCorrupt, kUnsupported and
// kNotExist, whose path is the file's name.
Result<FetchedLog> fetch_log(Store& store, const LogFile& file, std::string_view wanted = {});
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
