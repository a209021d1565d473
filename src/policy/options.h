// RepairOptions: what a member may do to repair itself and to change the membership.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/result.h"
#include "node/integrity.h"
#include "node/start/recovery.h"
#include "policy/witness_options.h"

namespace etcd::policy {

struct RepairOptions {
  bool is_enabled = true;                   // It is false with --repair=never.
  std::vector<std::string> join = {};       // Without --join, a member never changes its id.
  std::vector<std::string> peer_urls = {};  // This member advertises them.
  bool has_default_peer_urls = false;       // --initial-advertise-peer-urls is not set.
  std::chrono::nanoseconds remove_absent_after = {};  // With 0, absent members stay.
  // With --remove-absent-after or --shrink-on-stop, the cluster removes members by itself, and a
  // removed member returns by itself.
  bool expects_removals = false;
  // Whether a member of this name was scaled away. If it is absent, it is removed without that
  // wait.
  std::function<bool(const std::string& name)> is_unwanted = {};
  // A random number, by which the process recognizes its own state page. It also seeds its choices.
  std::uint64_t process = 1;
  // Asks for a restart of the member, and may not return. If it is empty, only a start begins
  // repairs.
  std::function<void()> restart = {};
  // Returns the free bytes on the disk of a directory. If it is empty, they count as enough.
  std::function<std::uint64_t(const std::string& directory)> free_bytes = {};
  // Writes a db that the WAL continues to `path`, and reads the WAL only while it holds
  // `wal_mutex`. It is empty without an archive.
  std::function<Result<LogIndex>(const std::string& path, std::mutex& wal_mutex)>
      write_db_from_archive = {};
  // With --repair=lossy and an archive, a member that is alone may be replaced by a restore.
  bool is_lossy = false;
  // An earlier process has found this fault, and has not repaired it.
  std::optional<node::Fault> known_fault = {};
  base::Metrics* metrics = nullptr;  // If it is not null, it must outlive the node.
  // Restarts the process for a recovery order, also if repairs are off.
  std::function<void()> restart_for_recovery = {};
  // `etcdutl recover` learns these two settings from the server.
  std::string archive_to = {};
  std::string archive_key_file = {};
  bool is_replica = false;  // --replica
  WitnessOptions witness = {};

  bool may_change_id() const { return is_enabled && !join.empty(); }
};

// The files and settings of the member. All must outlive their users.
struct RepairSite {
  base::FileSystem& files;
  const node::StartOptions& start;
  const RepairOptions& options;
  base::Clock& clock;
  base::Logger& logger;
};

}  // namespace etcd::policy
