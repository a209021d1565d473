// StoredState: a member's database with the later entries of its WAL.
//
// A member commits its database after its WAL, so its newest writes may be only in the WAL. This
// class decides whether a WAL belongs to a database, and applies it. The server's start also
// repairs its files, and so shares only the free functions.
//
// Owner: the caller's thread. All calls block. Nothing is written, except to the `db` of replay().
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "apply/db_meta.h"
#include "apply/state_machine.h"
#include "bolt/db.h"
#include "cluster/older_members.h"
#include "wal/log_contents.h"

namespace etcd::datadir {

class StoredState {
 public:
  // The recorded commit index lags, so any entry up to kEnd may have been acknowledged.
  enum class Until : std::uint8_t { kSnapshot, kCommitted, kEnd };

  // Loads the database alone. A tool does not know the server's limit of learners, and sets none.
  static Result<StoredState> open(const bolt::ReadTx& db,
                                  apply::Options options = {
                                      .max_learners = std::numeric_limits<int>::max()});
  explicit StoredState(std::unique_ptr<apply::StateMachine> machine)
      : machine_(std::move(machine)) {}

  // Accepts a WAL only if it belongs to the database. `v2_store` is as of `log.snapshot`.
  // Errors: those of check_position(); kClusterIdMismatch if the WAL has the database's index and
  // term, but another history; kCorrupt. After an error, replay() applies nothing.
  Status take_wal(wal::LogContents log, Result<cluster::V2Store> v2_store = fail(Errc::kNotExist));
  // Reads the arguments of take_wal() from these directories.
  Status read_wal(base::FileSystem& files, const std::string& wal, const std::string& snap);

  // If `db` is given, it must be the database that was loaded, and gets the new entries durably.
  // Errors: those of StateMachine::apply() and of `db`. The state is then unusable.
  Status replay(Until until, bolt::Db* db = nullptr);

  apply::StateMachine& machine() const { return *machine_; }
  const wal::LogContents& log() const { return log_; }  // It is empty until a WAL is accepted.
  // False without a WAL, and if the database is ahead of the WAL (node/start/log_and_state.h).
  bool is_continued() const { return is_continued_; }

 private:
  std::unique_ptr<apply::StateMachine> machine_;
  wal::LogContents log_;
  bool is_continued_ = false;
};

// Reads a WAL, if possible back to the entry `applied`. Errors: those of wal::read_contents().
Result<wal::LogContents> read_wal_from(base::FileSystem& files, const std::string& directory,
                                       LogIndex applied);

// A database of etcd 3.5 or 3.4 may lack changes of the members. The cluster's version does not
// always show that release: it is 3.0 until all members have answered.
inline bool is_of_35(const std::optional<cluster::Version>& storage_version) {
  return !storage_version || cluster::runs_below(storage_version, 6);
}

// Reads etcd 3.5's v2 store as of a snapshot. Errors: kNotExist without its file; kInvalid.
Result<cluster::V2Store> read_v2_store(base::FileSystem& files, const std::string& snap,
                                       const wal::Snapshot& snapshot);

// The part of take_wal()'s test that needs no loaded database. Returns true if the WAL has the
// database's last entry, and false if the database may be ahead of it. Errors: kInvalid.
Result<bool> check_position(const wal::LogContents& log, const apply::DbMeta& db);

// In the following functions, `entries` come after `from`, and from.index <= machine.applied().

// Whether the database has applied the addition of `member`, but has never heard of that member.
bool lacks_member(const apply::StateMachine& machine, MemberId member, const wal::Snapshot& from,
                  const std::vector<raft::Entry>& entries);

// Whether the database has keys although it has applied only the additions of the first members.
bool has_restored_keys(const apply::StateMachine& machine, const wal::Snapshot& from,
                       const std::vector<raft::Entry>& entries);

// Passes over the entries up to `end`, so that raft's configuration comes from the WAL. The members
// of `v2_store`, which is as of `from`, replace the database's. Errors: kCorrupt, kUnsupported.
Status pass_over_applied(apply::StateMachine& machine, const wal::Snapshot& from,
                         const std::vector<raft::Entry>& entries, LogIndex end,
                         std::optional<cluster::V2Store> v2_store, base::Logger& logger);

}  // namespace etcd::datadir
