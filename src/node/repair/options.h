// RepairOptions: what a member may do to repair itself and to change the membership.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/metrics.h"
#include "base/result.h"
#include "node/repair/integrity.h"

namespace etcd::node {

struct RepairOptions {
  bool is_enabled = true;                   // It is false with --repair=never.
  std::vector<std::string> join = {};       // Without --join, a member never changes its id.
  std::vector<std::string> peer_urls = {};  // This member advertises them.
  bool may_found = true;  // With --join, it says whether the flags describe a new cluster.
  std::chrono::nanoseconds remove_absent_after = {};  // With 0, absent members stay.
  // Whether a member of this name was scaled away. If it is absent, it is removed without that
  // wait.
  std::function<bool(const std::string& name)> is_unwanted = {};
  // A random number, by which the process recognizes its own state page. It also seeds its choices.
  std::uint64_t process = 1;
  // Restarts the process and does not return. If it is empty, only a start begins repairs.
  std::function<void()> restart = {};
  // Writes a db that the WAL continues to `path`. It is empty without an archive.
  std::function<Result<LogIndex>(const std::string& path)> write_db_from_archive = {};
  // Replaces the member by a restore; kNotExist if the archive is empty. Only --repair=lossy sets
  // it.
  std::function<Status()> restore_from_archive = {};
  // An earlier process has found this fault, and could not repair it.
  std::optional<Fault> known_fault = {};
  base::Metrics* metrics = nullptr;  // If it is not null, it must outlive the node.

  bool may_change_id() const { return is_enabled && !join.empty(); }
};

}  // namespace etcd::node
