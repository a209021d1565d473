// Chooses and checks the members of a cluster that is restored. Pure.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/bootstrap.h"
#include "restore/db_state.h"

namespace etcd::utl {

using restore::MemberList;

struct MemberFlags {
  std::string name;
  std::string peer_urls;
  std::string initial_cluster;
};

// Checks the flags like a server that starts a new cluster, with the same error texts.
Result<MemberList> checked_members(const MemberFlags& flags, const cluster::ResolveUrls& resolve);

bool share_a_url(const MemberList& a, const MemberList& b);

// What one host knows about the members. Each list is sorted by name.
struct MemberFacts {
  cluster::InitialMember self;
  MemberList of_backup = {};
  bool is_backup_current = false;  // They are the last members that an archive has.
  MemberList of_data = {};         // It is empty without readable data.
  bool is_data_outdated = false;   // The backup is newer.
  MemberList of_settings = {};     // It is empty unless it has this host.
  bool are_settings_given = true;  // If not, they are the default: this host alone.
  bool expects_peers = false;      // The server has --join, or the state `existing`.
};

// Hosts restore one by one, and cannot ask each other. Their settings differ, since a server reads
// --initial-cluster only at its first start, and some may have lost their data. Only the backup is
// the same everywhere. So a host takes the backup's members, unless it knows of later ones. It
// takes those of its settings only if the backup is of other hosts altogether.
// Errors: kInvalid, with the choices.
Result<MemberList> choose_members(const MemberFacts& facts, const cluster::ResolveUrls& resolve);

}  // namespace etcd::utl
