// Paths: where a member's files are. docs/internals/formats.md describes each of them.
#pragma once

#include <string>

#include "base/data_files.h"
#include "base/file.h"

namespace etcd::datadir {

// The db of a directory that is laid out like `member`.
inline std::string db_of_member(const std::string& member) {
  return base::join_path(base::join_path(member, data_files::kSnap), data_files::kDb);
}

struct Paths {
  // An empty `wal_dir` means `member/wal`.
  explicit Paths(const std::string& data_dir, const std::string& wal_dir = {})
      : data(data_dir),
        member(base::join_path(data, data_files::kMember)),
        snap(base::join_path(member, data_files::kSnap)),
        db(base::join_path(snap, data_files::kDb)),
        wal(wal_dir.empty() ? base::join_path(member, data_files::kWal) : wal_dir),
        has_wal_dir(!wal_dir.empty()) {}

  // A complete db waits there to take the place of `db`. Any other start removes it, also Go's.
  std::string new_db() const { return db + data_files::kRepairSuffix; }
  std::string recovery_db() const { return base::join_path(snap, data_files::kRecoveryDb); }
  std::string reserve() const { return base::join_path(snap, data_files::kReserve); }
  std::string repair_note() const { return base::join_path(member, data_files::kRepairNote); }
  std::string witness_note() const { return base::join_path(member, data_files::kWitnessNote); }
  std::string replica_marker() const { return base::join_path(member, data_files::kReplicaMarker); }
  std::string survivors() const { return base::join_path(member, data_files::kSurvivors); }
  std::string recovery_order() const { return base::join_path(member, data_files::kRecoveryOrder); }
  std::string archive_writers() const {
    return base::join_path(member, data_files::kArchiveWriters);
  }
  std::string restore_marker() const { return base::join_path(data, data_files::kRestoreMarker); }

  std::string data;
  std::string member;
  std::string snap;
  std::string db;
  std::string wal;
  bool has_wal_dir = false;
};

}  // namespace etcd::datadir
