#include "utl/preflight/migration_plan.h"

#include <algorithm>

#include "cluster/older_members.h"
#include "cluster/version_text.h"

namespace etcd::utl {

namespace {

using Way = MigrationPlan::Way;

constexpr cluster::Version kOldestTested{.major = 3, .minor = 5, .patch = 16};

// A newer program whose data is downgraded can be replaced like a program of our own version.
cluster::Version version_to_migrate(const RunningMember& member) {
  const bool is_newer = cluster::minor_of(*member.version) > cluster::kServerVersion;
  return is_newer && member.downgraded_to ? *member.downgraded_to : *member.version;
}

std::string way_back_to(const cluster::Version& old, cluster::VersionLimit limit, Way way) {
  const std::string program = "etcd " + cluster::without_patch(old);
  if (old < cluster::kOldestPeer) {
    return "restore a snapshot from before the swap with " + program +
           "; later writes are lost. Its data directory does not open there again.";
  }
  if (cluster::highest_cluster_version(limit, old) > cluster::minor_of(old)) {
    return "put " + program + " back before the last member is replaced; that raises the " +
           "cluster's version. To keep the way open, set ETCD_CLUSTER_VERSION=keep on all " +
           "members first.";
  }
  return "put " + program + " back, " +
         (way == Way::kAllAtOnce ? "on all members at once" : "member by member") +
         ". The data stays.";
}

}  // namespace

MigrationPlan plan_migration(const RunningCluster& cluster) {
  MigrationPlan plan;
  std::vector<cluster::PeerVersion> old;
  for (const RunningMember& member : cluster.members) {
    const std::string advice =
        member.version ? "end the alarm or error of member " + member.name
                       : "name member " + member.name +
                             " in --endpoints if it runs, and otherwise repair or remove it";
    for (const std::string& trouble : member.troubles)
      plan.first.push_back(advice + ": " + trouble);
    if (member.version && !member.is_replaced)
      old.push_back({member.name, version_to_migrate(member)});
  }
  if (old.empty()) {
    if (!plan.first.empty()) return plan;
    return {.way = Way::kDone, .way_there = "none is needed: all members run etcd++."};
  }
  const auto [oldest, newest] = std::ranges::minmax(old, {}, &cluster::PeerVersion::version);
  if (cluster::minor_of(newest.version) > cluster::kServerVersion) {
    plan.first.push_back("downgrade the cluster to etcd " +
                         cluster::without_patch(cluster::kServerVersion));
    return plan;
  }
  if (cluster::minor_of(oldest.version) != cluster::minor_of(newest.version))
    plan.first.emplace_back("finish the upgrade or downgrade of etcd that is under way");
  const Status may_mix = cluster::check_peers(old, cluster.has_auth);
  plan.way = may_mix || cluster.members.size() == 1 ? Way::kMemberByMember : Way::kAllAtOnce;
  if (cluster.members.size() == 1) {
    plan.way_there = "stop the only member, replace its program, and start it.";
    if (!may_mix) plan.notes.push_back("add no member of etcd++: " + may_mix.error().detail);
  } else {
    plan.way_there = may_mix ? "replace the program member by member, the leader last."
                             : "all at once, since " + may_mix.error().detail + ".";
  }
  plan.way_back = way_back_to(oldest.version, cluster.version_limit, plan.way);
  if (may_mix && oldest.version < kOldestTested)
    plan.notes.emplace_back("members older than 3.5.16 have not been tested beside etcd++");
  if (may_mix && cluster.members.size() > 1 && cluster::runs_below(oldest.version, 6)) {
    plan.notes.emplace_back(
        "keep the alarm NOSPACE away while members of 3.5 remain: under it they apply a put in a "
        "nested transaction, which later versions refuse");
  }
  return plan;
}

}  // namespace etcd::utl
