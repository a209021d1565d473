// How a running cluster of Go's etcd can move to this program, and back. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/version.h"
#include "cluster/version_policy.h"

namespace etcd::utl {

struct RunningMember {
  std::string name;
  std::optional<cluster::Version> version = {};  // It is missing if the member has not answered.
  bool is_replaced = false;                      // It runs etcd++.
  std::vector<std::string> troubles = {};        // Its alarms, or why it has not answered.
  std::vector<std::string> urls = {};            // For clients and for peers.
  MemberId voter_id = {};                        // It is 0 if the member is listed as a learner.
  // The version of its data, while a downgrade is enabled.
  std::optional<cluster::Version> downgraded_to = {};
};

struct RunningCluster {
  std::vector<RunningMember> members;
  bool has_auth = false;
  cluster::VersionLimit version_limit = cluster::VersionLimit::kAuto;  // In this host's settings.
};

struct MigrationPlan {
  enum class Way : std::uint8_t { kUnknown, kMemberByMember, kAllAtOnce, kDone };

  Way way = Way::kUnknown;
  std::string way_there = {};
  std::string way_back = {};
  std::vector<std::string> first = {};  // The migration must not begin before these are done.
  std::vector<std::string> notes = {};
};

MigrationPlan plan_migration(const RunningCluster& cluster);

}  // namespace etcd::utl
