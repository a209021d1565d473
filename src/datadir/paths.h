// Paths: where a member's files are. docs/internals/formats.md describes each of them.
#pragma once

#include <string>
#include <string_view>

#include "base/file.h"

namespace etcd::datadir {

// The names in `member/`.
inline constexpr std::string_view kRepairNote = "repair";
inline constexpr std::string_view kSurvivors = "survivors";
inline constexpr std::string_view kRecoveryOrder = "recovery-order";
inline constexpr std::string_view kArchiveWriters = "archive.json";

struct Paths {
  // An empty `wal_dir` means `member/wal`.
  explicit Paths(const std::string& data_dir, const std::string& wal_dir = {})
      : data(data_dir),
        member(base::join_path(data, "member")),
        snap(base::join_path(member, "snap")),
        db(base::join_path(snap, "db")),
        wal(wal_dir.empty() ? base::join_path(member, "wal") : wal_dir),
        has_wal_dir(!wal_dir.empty()) {}

  // A complete db waits there to take the place of `db`. Any other start removes it, also Go's.
  std::string new_db() const { return db + ".tmp.repair"; }
  std::string recovery_db() const { return base::join_path(snap, "recovery.db"); }
  std::string repair_note() const { return base::join_path(member, kRepairNote); }
  std::string survivors() const { return base::join_path(member, kSurvivors); }
  std::string recovery_order() const { return base::join_path(member, kRecoveryOrder); }
  std::string archive_writers() const { return base::join_path(member, kArchiveWriters); }
  std::string restore_marker() const { return base::join_path(data, "restore-in-progress"); }

  std::string data;
  std::string member;
  std::string snap;
  std::string db;
  std::string wal;
  bool has_wal_dir = false;
};

}  // namespace etcd::datadir
