// The two files through which `etcdutl recover` and a server talk, in the folder `member`. Access
// to the folder is the authority, since logins need a quorum. docs/internals/formats.md has both
// formats.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "datadir/paths.h"
#include "policy/quorum/quorum_verdict.h"

namespace etcd::policy {

using WallTime = std::chrono::milliseconds;  // It counts from 1970.

// The server's settings that the command needs. Empty ones are not set.
struct ServerPaths {
  std::string wal_folder = {};
  std::string archive = {};
  std::string archive_key_file = {};

  friend bool operator==(const ServerPaths&, const ServerPaths&) = default;
};

// The file `survivors`: what a server without a leader has found in its last survey. It has no
// time: a reader knows that the answers are fresh once it has seen `round` change twice.
struct Survivors {
  ClusterId cluster = {};
  MemberId self = {};
  std::uint64_t round = 0;
  WallTime last_contact = {};  // It is 0 if the member does not know when it last had a leader.
  LogIndex applied = {};
  Revision revision = {};              // This and the members are as of `applied`.
  std::vector<Survivor> members = {};  // They include `self`.
  ServerPaths paths = {};

  // Returns nullptr if `self` is not a member.
  const Survivor* own() const;

  friend bool operator==(const Survivors&, const Survivors&) = default;
};

// The file `recovery-order`: the operator's order that the member continue alone.
struct RecoveryOrder {
  enum class Step : std::uint8_t {
    kGiven,
    kConfirmed,  // The server has asked the others again, and restarts.
    kBegun,      // The start may have changed the db.
    kDone,
    kDropped,
  };
  static constexpr std::chrono::minutes kLifetime{10};
  // After a longer restart the others are asked again.
  static constexpr std::chrono::minutes kConfirmationLifetime{1};

  ClusterId cluster = {};
  MemberId member = {};
  LastEntry last = {};  // The order holds only for a log that ends here.
  WallTime given = {};
  bool may_lose_writes = false;
  bool uses_archived_db = false;         // The command has put a newer db beside the member's own.
  std::vector<MemberId> witnesses = {};  // The verdict has relied on the logs of these others.
  Revision highest_revision = {};        // The bump exceeds it, and the member's own revision.
  // Up to `archived_index`, these writers of the archive have stored the member's own history. The
  // bump compacts the changes by which the member could prove that later.
  std::vector<std::uint32_t> archive_writers = {};
  LogIndex archived_index = {};

  // The server fills in the fields below.
  Step step = Step::kGiven;
  bool keeps_peer_urls = false;  // The registered URLs work, and the advertised ones do not.
  WallTime confirmed = {};
  Term highest_term = {};   // No survivor has a higher one.
  LastEntry new_last = {};  // From kBegun on, the member's new log begins after this entry.
  Revision revision = {};   // From kBegun on, the member continues with this revision.
  std::string reason = {};  // It says why the order was dropped.

  // With `uses_archived_db`, the member's own db goes to this set of datadir::KeptFiles.
  std::int64_t kept_set() const { return std::chrono::floor<std::chrono::seconds>(given).count(); }
  bool is_finished() const { return step == Step::kDone || step == Step::kDropped; }
  // A clock that was set back ends the order, too.
  bool has_expired(WallTime now) const { return now < given || now - given > kLifetime; }

  friend bool operator==(const RecoveryOrder&, const RecoveryOrder&) = default;
};

// A member as an order is compared with it.
struct OrderedMember {
  ClusterId cluster;
  MemberId member;
  LastEntry last;
  WallTime now;
};
// Errors: kInvalid, with the reason, if the order does not hold for the member.
Status check_order_holds(const RecoveryOrder& order, const OrderedMember& member);

std::string survivors_json(const Survivors& survivors);
std::string recovery_order_json(const RecoveryOrder& order);
// Errors of both: kInvalid.
Result<Survivors> parse_survivors(std::string_view json);
Result<RecoveryOrder> parse_recovery_order(std::string_view json);

// Reads and writes the files of one data folder. Readers see a file whole or not at all.
// Errors: kNotExist, kInvalid, and those of the file system.
class RecoveryFiles {
 public:
  // `files` must outlive the object.
  RecoveryFiles(base::FileSystem& files, const std::string& data_folder)
      : files_(files), paths_(data_folder) {}

  std::string survivors_path() const { return paths_.survivors(); }
  std::string order_path() const { return paths_.recovery_order(); }
  std::string archived_db_path() const { return paths_.recovery_db(); }

  Result<Survivors> read_survivors() const;
  // Does not sync: a power loss makes the answers stale anyway.
  Status write_survivors(const Survivors& survivors) const;
  // Calls `write`, and again with a part of the member's reserve while the disk is full.
  Status use_reserve_for(const std::function<Status()>& write) const;

  Result<RecoveryOrder> read_order() const;
  // The order is durable afterwards. `set_owner`, if any, gets the file before it has its name.
  // On a full disk, the space comes from the member's reserve.
  Status write_order(const RecoveryOrder& order,
                     const std::function<Status(const std::string&)>& set_owner = {}) const;
  // Logs that the order is void, notes that in its file, and removes its db.
  Status drop_order(RecoveryOrder order, const std::string& reason, base::Logger& logger) const;

 private:
  base::FileSystem& files_;
  datadir::Paths paths_;
};

}  // namespace etcd::policy
