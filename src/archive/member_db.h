// Makes a db for a member that has lost its own, such that the member's WAL continues it.
//
// A cluster id and a term do not identify a history: clones and twins share both. So the state must
// also come from a chain whose writer the member knows (known_writers.h). A copy of a data folder
// starts in a new term, so the two agree on an index and its term only where they share the state.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "archive/known_writers.h"
#include "archive/rebuild.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"

namespace etcd::archive {

// What the member still has.
struct MemberLog {
  ClusterId cluster;
  WriterList writers;
  LogIndex last;  // Its WAL ends here.
  // Fails unless the WAL has this entry, or a snapshot at it, and all entries after it.
  std::function<Status(LogIndex index, Term term)> check_continues;
  Progress progress = [](std::uint64_t, std::uint64_t) { return Status(); };
};

// Returns an empty list if the file in `member_folder` is missing or cannot be read.
WriterList load_writer_list(base::FileSystem& files, const std::string& member_folder);

// Two listings have the same result unless a writer has stored something in between.
std::vector<std::pair<ChainId, LogIndex>> chain_ends(const std::vector<Chain>& catalog);

// Writes the newest state that fits to the new file `db_path`, durably, and returns its index. The
// db has all that the results of later entries depend on, and the history since its compaction.
// Errors: kNotExist, with the reason, if no state fits; kCorrupt if the member has written more to
// the archive than its WAL has; those of `store` and `files`. After an error there is no file.
Result<LogIndex> rebuild_for_member(Store& store, base::FileSystem& files, const MemberLog& log,
                                    const std::string& db_path);

}  // namespace etcd::archive
