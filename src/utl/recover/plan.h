// The decisions of `etcdutl recover`. Pure. The dry run prints the plan that --yes carries out.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "datadir/gate.h"
#include "policy/quorum/recovery_files.h"
#include "policy/witness/recovery.h"

namespace etcd::utl {

// The writes that the archive has, and the survivor lacks.
struct LaterWrites {
  LogIndex index = {};  // The archive ends here.
  Revision revision = {};
  // There is one history, and the survivor knows the process that has written its end.
  bool is_own = false;
  bool is_growing = false;
  std::string restore_commands = {};  // Each begins a line, and restores one history.
};

struct RecoveryFacts {
  bool ignores_archive = false;
  std::uint64_t revision_bump = 0;
  std::optional<bool> wants_copy = {};  // The value of --keep-copy, if it is given.

  policy::Survivors survivors = {};
  policy::QuorumVerdict verdict = {};  // By the members' logs alone.
  bool is_running = false;
  bool is_fenced = false;  // A rollback does not count: that data is of the archive's history.
  bool has_had_archive = false;
  policy::WallTime db_changed = {};
  std::uint64_t db_bytes = 0;    // Without the unused end of the file.
  std::uint64_t free_bytes = 0;  // On the database's disk, with the member's reserve file.
  std::optional<policy::RecoveryOrder> earlier_order = {};  // It is not finished.
  policy::WallTime now = {};

  Result<std::optional<LaterWrites>> later = std::nullopt;
  // Whether the archive's database contains the survivor's data, or why it cannot be fetched.
  Result<datadir::Containment> containment = datadir::Containment::kUnknown;
  std::vector<std::uint32_t> archive_writers = {};
  Revision highest_archived_revision = {};
  Revision highest_kept_revision = {};
  std::optional<policy::WitnessFinding> witness = {};

  // The archive of a fenced member has the other history.
  bool considers_archive() const { return !ignores_archive && !is_fenced; }
  // Whether the recovery copies the survivor's data first (recover_copy.h). Needs `later`.
  bool keeps_copy() const;
  // Whether the recovery is refused if that copy does not fit.
  bool needs_copy() const;
};

struct RecoveryPlan {
  policy::RecoveryOrder order;
  std::vector<std::string> lines;  // The verdict and its explanation, ready to print.
};

// No fact withdraws a refusal, so a caller may stop gathering facts after the first error.
// Errors: kInvalid, with the text of the refusal.
Status check_may_recover(const RecoveryFacts& facts);
// Needs `later`, because a database that the archive's database replaces is kept without a copy.
// Errors: kInvalid, with the text of the refusal.
Status check_space_for_copy(const RecoveryFacts& facts);
// Returns the refusal for a copy that cannot be made.
Status refuse_without_copy(const std::string& reason);
// Errors: those of the two checks.
Result<RecoveryPlan> plan_recovery(const RecoveryFacts& facts);

}  // namespace etcd::utl
