// All that a start decides by: what the flags ask for, what the disk holds, and what peers say.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/bootstrap.h"
#include "datadir/contents.h"
#include "datadir/gate.h"
#include "node/node_options.h"
#include "node/peers/probe.h"
#include "policy/options.h"
#include "policy/repair/note.h"

namespace etcd::member {

using Probes = std::vector<node::PeerProbe>;

struct Intent {
  node::NodeOptions node = {};  // `start.initial_cluster` is --initial-cluster.
  policy::RepairOptions repair = {};
  bool is_new = true;  // --initial-cluster-state
  // With --join: whether this member may begin a cluster if all members are empty.
  bool may_bootstrap = true;
  bool discovers = false;        // The first members come from the DNS or from a registry.
  bool restores = false;         // --restore-from
  bool restores_newest = false;  // It asks for the state that --repair=lossy would restore.
  bool has_archive = false;
  bool requires_empty_archive = false;
  bool is_self_restart = false;
  // A flag that would give an empty member its data, even if --force-new-cluster has turned it off.
  std::string source_of_data = {};
};

// A repair that this start has begun.
struct Repair {
  policy::RepairNote note;  // It has `pending`, and may be ahead of the file.
  // The db is sound, and the cluster has not been asked yet whether its history contains that db.
  bool has_unproven_db = false;
  datadir::Containment containment = datadir::Containment::kUnknown;
  std::string objection = {};  // For kRefuted: how the db differs from the cluster's data.

  Result<datadir::Permit> permit_for_new_id() const {
    return datadir::judge_replacement(datadir::Cause::kNewId, containment,
                                      datadir::consent_if(note.has_consent()));
  }
};

struct Disk {
  datadir::Contents contents = {};
  policy::RepairNote note = {};           // As stored.
  std::optional<node::Fault> fault = {};  // It has kept the node from opening.
  std::optional<Repair> repair = {};
  bool has_order = false;  // A confirmed order of `etcdutl recover`.
  std::int64_t now_s = 0;
  bool is_db_locked = false;  // Another process has the db open.
  Status has_space = {};      // In a repair: whether a new member fits beside the present files.
};

// What the archive says to an empty member. Each text is empty unless it applies.
struct ArchiveFacts {
  std::string failure = {};  // Why the storage cannot be read. Then nothing else is known.
  bool is_empty = false;
  // The newest state of the cluster that the member would bootstrap, or of that cluster's restores.
  std::string own_data = {};
  // The state that has followed an earlier restore for the same request.
  std::string later_writes = {};
};

struct Peers {
  bool is_alone = false;              // Neither the flags nor the files name another member.
  std::optional<Probes> probes = {};  // They were made after the latest step.
  std::vector<std::string> urls_in_files = {};  // Of the other members, by this member's data.
  // The result of step::FindMembers.
  std::optional<std::vector<cluster::InitialMember>> first_members = {};
  // The result of step::ResolveHosts for these probes.
  std::optional<Result<cluster::Bootstrap>> resolved = {};
  bool has_reached_itself = false;  // A probe of the member's own peer URLs has had an answer.
  // The result of step::InspectArchive. It is older than `probes`, so a cluster that has just begun
  // to archive shows in those, too.
  std::optional<ArchiveFacts> archive = {};
  // Since the first list of members; before that, since the first probe.
  std::chrono::nanoseconds waited = {};
};

}  // namespace etcd::member
