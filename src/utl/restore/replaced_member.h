// ReplacedMember: the data of a stopped member, which a restore is about to set aside.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "archive/history.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "datadir/paths.h"
#include "restore/db_state.h"

namespace etcd::utl {

struct ReplacedMember {
  restore::DbState state = {};            // It includes the committed entries of the WAL.
  ClusterId cluster = {};                 // It is 0 if the WAL cannot be read.
  bool is_just_restored = false;          // Its cluster has never had a leader.
  std::uint32_t successor_mark = 0;       // For the cluster that replaces it; 0 if it is not known.
  std::optional<Error> wal_failure = {};  // If it is set, `state` is the database's alone.

  // Indexes can be compared only within one cluster, which the ids of its members show.
  bool is_older_than(const restore::DbState& backup) const;
  // Whether `history` has another write in the place of the member's last, as after its disk was
  // set back, and no other history in `all` can have that write. Errors: those of `store`.
  Result<bool> has_left(const archive::History& history,
                        const std::vector<archive::HistoryPtr>& all, archive::Store& store) const;
};

// If the member is just restored, this reads what that restore has set aside, as far as it is still
// there. Changes nothing. Errors: those of bolt::read_file().
Result<ReplacedMember> read_replaced_member(base::FileSystem& files, const datadir::Paths& paths);

}  // namespace etcd::utl
