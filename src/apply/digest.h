// The digest: 64 bits that describe the replicated state. Sound members have equal digests at equal
// applied indexes, whenever they flushed, compacted or restarted, and whatever their settings are.
//
// It covers the newest record of each live key, the leases, the users and roles, whether auth is
// enabled, the revision and the compact revision. Each part keeps its share up to date, so a digest
// costs no read of the db.
//
// It leaves out what sound members may hold differently:
// - older revisions, which each member compacts in its own time;
// - the remaining TTLs of leases, which not every member stores;
// - the auth revision, which old releases of etcd could count twice after a restart;
// - members, alarms and versions, of which etcd 3.5 has left outdated records in some dbs.
//
// Owner: the apply stage.
#pragma once

#include <cstdint>

namespace etcd::apply {

class StateMachine;

// Members compare only digests of the same version. Any change of the computation needs a new one.
inline constexpr std::uint64_t kDigestVersion = 1;

// Returns the digest as of machine.applied().
std::uint64_t digest_of(const StateMachine& machine);

}  // namespace etcd::apply
