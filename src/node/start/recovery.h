// Recovery: from a data folder to the parts of a running replica; or a new cluster, or a new member
// of one, where the folder is empty.
//
// What holds afterwards: everything the WAL holds above the db's consistent index will be applied
// again; raft begins at the state machine's log position (log_and_state.h) with the configuration
// of that index. A folder is made whole or not at all: the db first, then the WAL, with the members
// of a new cluster in it, under a temporary name, and only the WAL's rename makes the member exist.
// So a member whose WAL names the first members never asks for them again. An empty WAL is that of
// a member that has joined, to which the leader sends the log, or of an interrupted first start,
// which is completed. folder_repairs.h has what else a start repairs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apply/state_machine.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/db.h"
#include "cluster/bootstrap.h"
#include "datadir/contents.h"
#include "node/index_files.h"
#include "node/integrity.h"
#include "raft/config.h"
#include "wal/wal.h"

namespace etcd::node {

struct StartOptions {
  std::string data_folder;
  std::string wal_folder;  // empty: <data_folder>/member/wal
  std::string name;
  std::vector<cluster::InitialMember> initial_cluster;  // used until the WAL has its first members
  std::string initial_cluster_token;
  // Joins this running cluster, which has added the member, instead of making a new one (--initial-cluster-state=existing); used where there is no WAL.
  std::optional<cluster::Bootstrap> join;
  // --force-new-cluster: where there is a WAL, this member goes on as the only one of its cluster, with what is committed as far as it knows.
  bool force_new_cluster = false;
  bool may_drop_v2_keys = false;  // --v2-deprecation
  wal::Options wal;
  bolt::Options db;
  apply::Options machine;  // cluster and member are filled in
  // False: index files are neither read nor written, but removed, as by Go's etcd.
  bool uses_index_files = true;
  std::uint64_t bootstrap_defragment_bytes = 0;  // defragment at start if that many bytes would be freed; 0: never
  // It is called before recover() fails with an error that a repair could fix.
  std::function<void(const Fault&)> on_fault = [](const Fault&) {};

  datadir::Paths paths() const { return datadir::Paths(data_folder, wal_folder); }
};

struct Recovery {
  ClusterId cluster_id;
  MemberId member_id;
  std::string snap_folder;
  std::string wal_folder;
  LogIndex snapshot_index;  // of the newest raft snapshot on disk
  LogIndex db_index;        // up to which the db may be ahead of the log, see log_and_state.h
  bool is_of_go = false;    // see wal::Opened
  bool is_db_of_go = false;  // Go's etcd has made the last commit of the db, on this member.
  std::unique_ptr<wal::Wal> wal;
  std::unique_ptr<bolt::Db> db;
  std::unique_ptr<apply::StateMachine> machine;
  std::optional<IndexFile> index_file;  // that the index was loaded from
  raft::Recovered raft;

  // Whether Go's etcd has run here last. It may have continued in one of this program's segments,
  // and then only the db shows it.
  bool takes_over_from_go() const { return is_of_go || is_db_of_go; }
};

// Removes unfinished files of an earlier run. kLocked if another process has the db open.
Status remove_unfinished_files(base::FileSystem& files, const std::string& snap_folder,
                               base::Logger& logger);

// For a db that has applied entries, but no WAL.
Error missing_wal_error(const datadir::Paths& paths, const datadir::Contents& contents);

// Errors carry etcd's text where it has one. Blocks for the disk.
Result<Recovery> recover(base::FileSystem& files, const StartOptions& options, base::Logger& logger);

// Calls `attempt`, and again with parts of the reserve while the disk is full: on btrfs even a
// start needs space, since it writes the end of the WAL again. Logs the outcome as etcd does.
Result<Recovery> recover_with_reserve(base::FileSystem& files, const StartOptions& options,
                                      const std::function<Result<Recovery>()>& attempt,
                                      base::Logger& logger);

// Begins the log anew at the state of the db, durably. As after a leader's snapshot, it writes the
// snapshot's file, its record, and the commit index by which that counts.
Status begin_log_at(base::FileSystem& files, const raft::Snapshot& snapshot, Recovery& recovery);

}  // namespace etcd::node
