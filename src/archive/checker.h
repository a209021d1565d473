// Checks an archive by restoring it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/rebuild.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/result.h"

namespace etcd::archive {

// The oldest base after the newest checked one that is not known to be damaged, and whose folder is
// not in `left_out`. Returns nullptr if there is none.
const Base* next_unchecked(const Chain& chain, const std::set<std::string>& left_out);

struct Check {
  Store& store;
  base::FileSystem& files;
  const Chain& chain;
  const Base& base;
  std::string db_path;  // This new file serves the work, and is removed at the end.
  Progress progress;
  // It is asked before and during the work.
  HasFreeSpace has_free_space = [](std::uint64_t) { return true; };
  // check_log_before() does not begin with a base for which this is true.
  std::function<bool(const Base&)> is_unusable = [](const Base&) { return false; };
};

// Errors of the three checks: those of rebuild(); kCorrupt if the archive gives another state than
// the server had; kNoSpace if has_free_space() denies.

// Reads the base, and compares its HashKV with what the running server has answered. Returns that
// hash; nothing if the server had none.
Result<std::optional<std::uint32_t>> check_copy(const Check& check);
// Restores the base before and the log up to the base, and compares likewise. Succeeds at once if
// the log does not lead there from an earlier base.
Status check_log_before(const Check& check);
// The same for the first later base that is marked as checked, if there is such a base.
Status check_log_to_next_base(const Check& check);
// Restores the base and the log up to its next gap, and opens the result as a server would.
Result<Rebuilt> check_log_after(const Check& check);

// Whether a check has failed because retention has removed an object since `history` was listed.
// Lists the archive again. Errors: those of `store`.
Result<bool> has_expired(Store& store, const History& history, const Error& error);

// These note the result of check_copy() in the archive.
Status mark_checked(Store& store, const Base& base, std::uint32_t hash);
Status mark_damaged(Store& store, const Base& base);

}  // namespace etcd::archive
