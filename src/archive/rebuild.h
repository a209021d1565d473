// Rebuild: makes a db file from a base and the log after it.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>

#include "archive/base_description.h"
#include "archive/catalog.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/result.h"

namespace etcd::archive {

// Gets bytes done and all, as known; an error ends the work.
using Progress = std::function<Status(std::uint64_t done, std::uint64_t total)>;

// Says whether the disk can take so many more bytes, besides what a member needs.
using HasFreeSpace = std::function<bool(std::uint64_t bytes)>;

// The newest state that exceeds neither limit. Without limits it is the end of the log.
struct Goal {
  LogIndex index = kMaxIndex;
  Revision revision{std::numeric_limits<std::int64_t>::max()};
  // The state lies within the delta after `index`, which catches up after an outage.
  bool is_in_outage = false;

  // Whether a log that leads to `state` has all that is needed for the limits that are set.
  bool is_reached_by(const Reach& state) const {
    const bool has_index = is_in_outage ? state.index > index : state.index >= index;
    return (index == kMaxIndex || has_index) &&
           (revision == Goal().revision || state.revision >= revision);
  }
};

struct Rebuilt {
  LogIndex index = {};  // The last whole delta in it ends here.
  Revision revision = {};
  std::int64_t time_ms = 0;  // This is the time of its last moment.
  // The base's digest is not the one that its description has, though the base is sound: pages that
  // the db does not use got new content between the digest and the copy.
  bool has_other_digest = false;
  // With `is_for_member`, this is the term of `index`; 0 if the log does not have that state
  // exactly.
  Term term = {};
  std::string shortfall = {};  // It says what `accepts_less` has let pass.
};

// Which old versions of keys may be left out, so that the file stays about as large as a member's.
enum class Pruning : std::uint8_t {
  kNone,
  kCompacted,  // The versions that the cluster had compacted, as the log says.
  kAll,        // All old versions: a restored cluster begins with a compaction.
  kChecked,    // All old versions, but without hiding a fault that they have or would reveal.
};

struct Rebuilding {
  Store& store;
  base::FileSystem& files;
  const Chain& chain;
  const Base& base;
  Goal goal = {};
  bool is_begun = false;  // `db_path` has an earlier state, made from `base`
  // For a quick look: no sync at the end, and of the base only the checksum of each part is
  // checked, not the digest of the whole, which takes longer than all else.
  bool is_quick = false;
  // If the users or leases of the goal are not known, takes the users of the next known state and
  // the leases of both.
  bool accepts_less = false;
  Pruning pruning = Pruning::kNone;
  Revision keeps_from = Goal().revision;  // Pruning leaves the history from this revision on.
  // The db gets the term and the compact revision of its state, so that a member's WAL can continue
  // it.
  bool is_for_member = false;
};

// Writes the new file `db_path`, durably, from `base` on up to the goal. It holds the buckets as a
// member has them, but for raft's term and the marks of compactions, which are the base's
// unless the file was pruned. Memory holds a few MiB of an object, and of its content.
// Errors: kCorrupt, kUnsupported and kNotExist if an object cannot be read, beginning with its name
// or the base's folder; kInvalid, with the choices, if the users or leases of the goal are not
// known, or if two writers have different changes at one revision; those of `store`, `files` and
// `progress`. After an error a new file is incomplete. An earlier copy (`is_begun`) takes each log
// file wholly or not at all.
Result<Rebuilt> rebuild(const Rebuilding& wanted, const std::string& db_path,
                        const Progress& progress);

// Reads base.json, and checks that it belongs to `base`. Errors: as above.
Result<BaseDescription> fetch_description(Store& store, const Base& base);

}  // namespace etcd::archive
