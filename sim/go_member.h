// What members of Go's etcd leave in logs and folders that this program's own never do. A world
// with `go_members` meets all of it:
// - a leader that was killed sends a db that is ahead of the snapshot's index (network.cc);
// - etcd 3.5 writes requests of version 2 into the log;
// - the db lists a member that was removed long ago and that raft's configuration does not have;
// - a power loss leaves a log that ends before the db (a scene).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/testing/crash_fs.h"
#include "cluster/member.h"
#include "raft/message.h"

namespace etcd::sim {

// The member that only the dbs list.
inline constexpr MemberId kStranger{0x57a6e8};

std::vector<cluster::Member> without_stranger(std::vector<cluster::Member> members);
std::vector<MemberId> without_stranger(std::vector<MemberId> members);

// Makes the db of a member that has not been started yet, with nothing in it but the stranger.
void make_db_with_stranger(base::CrashFs& disk, const std::string& snap_folder);
// Takes the sums from some or all pages of a stopped member's db, as Go's writes do.
void drop_page_sums(base::CrashFs& disk, const std::string& db_path, base::Rng& rng);

// A proposal of etcd 3.5 on its way to the leader.
raft::Message legacy_proposal(MemberId leader);

// Takes the newest `count` entries from the log, or fewer: none that is not behind its last
// snapshot.
void shorten_log(base::CrashFs& disk, const std::string& wal_folder, std::uint64_t count);

}  // namespace etcd::sim
