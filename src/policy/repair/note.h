// RepairNote: the file `member/repair`, which carries a repair across restarts and crashes.
//
// Format: one line of JSON, then a line with its CRC-32C in hex (docs/internals/formats.md). Go's
// etcd ignores the file. A member that has never needed a repair has none.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "datadir/moves.h"
#include "node/integrity.h"
#include "wal/record.h"

namespace etcd::policy {

enum class RepairKind : std::uint8_t { kNewDb, kNewMember };

// Returns "new-db" or "new-member".
std::string_view name_of(RepairKind kind);

struct RepairNote {
  struct Pending {
    RepairKind kind = RepairKind::kNewDb;
    node::Fault fault;
    std::int64_t since_s = 0;  // All times are Unix times.
    // The log is too damaged to say its id, so any id at this member's URLs may be the old one.
    bool is_id_unknown = false;
    std::string source = {};  // The origin of the new db that the running member has made ready.
    // The other members' URLs, which the files do not name any more once they are set aside.
    std::vector<std::string> peers = {};
    // The running member has proven that the new db of `source` is of its own history.
    bool is_proven = false;
  };

  // The fields that a consent has replaced.
  struct BeforeConsent {
    std::optional<Pending> pending = {};
    bool promotes = false;
  };

  std::optional<Pending> pending;
  std::optional<BeforeConsent> before_consent;  // It is stored only while has_consent().
  ClusterId cluster;  // Both ids are those of the folder when the repair began, or 0.
  MemberId member;
  std::vector<MemberId> retired;         // The member never uses these ids again.
  std::vector<std::int64_t> repaired_s;  // These are the times of the latest repairs.
  std::int64_t failed_s = 0;             // The last attempt that found no source ended then.
  bool promotes = false;                 // The member promotes itself, even without --join.
  bool is_damaged = false;               // The file could not be decoded. This is not stored.

  bool has_fence() const;
  bool is_rolled_back() const { return has_fence() && pending->fault.is_rollback(); }
  // A lost WAL, with the id 0, does not lift a fence: the db may still be the last copy.
  // The note's own id is 0 if the file was damaged.
  bool fences(MemberId id) const {
    return has_fence() && (id == member || id == MemberId(0) || member == MemberId(0));
  }
  bool has_consent() const { return pending && pending->fault.finder == node::Finder::kConsent; }
  // Keeps the ids of an earlier repair if the log cannot say its own.
  void take_ids(const wal::Metadata& ids);
  // Marks a repair as pending. A new member retires `member`.
  void begin(RepairKind kind, const node::Fault& fault, std::int64_t now_s);
  void finish(std::int64_t now_s);
  void retire(MemberId id);
  bool is_retired(MemberId id) const;
  // A disk that keeps damaging data needs a person, so three repairs in 24 hours are the limit.
  bool has_too_many_repairs(std::int64_t now_s) const;
  bool has_failed_within(std::chrono::seconds period, std::int64_t now_s) const;
};

inline std::int64_t unix_seconds(base::Clock& clock) {
  return clock.wall_ns() / 1'000'000'000;
}

std::string encode_note(const RepairNote& note);
// Errors: kCorrupt; kUnsupported for a later version.
Result<RepairNote> decode_note(std::string_view bytes);

// Returns an empty note if the file is missing. A damaged file gives a note with a fence.
// Errors: kIo, kUnsupported.
Result<RepairNote> read_note(base::FileSystem& files, const std::string& data_folder);
using datadir::SetOwner;
// Replaces the file durably and atomically. `set_owner`, if any, gets it before it has its name.
Status write_note(base::FileSystem& files, const std::string& data_folder, const RepairNote& note,
                  const SetOwner& set_owner = {});

}  // namespace etcd::policy
