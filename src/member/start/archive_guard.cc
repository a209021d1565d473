#include "member/start/archive_guard.h"

#include <algorithm>
#include <string>
#include <utility>

namespace etcd::member {

namespace {

step::Wait wait_for_operator(std::string reason, std::string remedy) {
  return {std::move(reason), std::move(remedy), true};
}

std::optional<Step> read_archive_first(const Peers& peers) {
  if (!peers.archive) return step::InspectArchive{};
  if (peers.archive->failure.empty()) return std::nullopt;
  return wait_for_operator(
      "this member has no data, and cannot read the archive, which may have its cluster's data: " +
          peers.archive->failure,
      "make the storage of --archive-to available. If this cluster is new, you can also start it "
      "without --archive-to, and add that flag later");
}

// The first members of a new cluster may archive before the last one has started.
bool is_cluster_running(const Intent& intent, const Peers& peers) {
  const node::StartOptions& start = intent.node.start;
  const auto own =
      cluster::bootstrap(*peers.first_members, start.initial_cluster_token, start.name);
  return own && std::ranges::any_of(*peers.probes, [&](const node::PeerProbe& probe) {
           return probe.cluster == own->cluster_id && !probe.members.empty();
         });
}

}  // namespace

std::optional<Step> guard_restore(const Intent& intent, const Peers& peers) {
  if (!intent.has_archive) return std::nullopt;
  if (auto first = read_archive_first(peers)) return first;
  if (peers.archive->later_writes.empty()) return std::nullopt;
  return wait_for_operator(
      "the requested restore has been done before, and the archive has later writes: " +
          peers.archive->later_writes,
      "to get the newest state, restart with --restore-from=archive, and without --restore-to and "
      "--restore-history. To repeat the request and leave the later writes out, restart with a new "
      "--initial-cluster-token");
}

std::optional<Step> guard_bootstrap(const Intent& intent, const Peers& peers) {
  if (!intent.has_archive || is_cluster_running(intent, peers)) return std::nullopt;
  if (auto first = read_archive_first(peers)) return first;
  if (intent.requires_empty_archive && !peers.archive->is_empty) {
    return refuse(
        "all members are empty, but the archive has the data of an earlier cluster; restore it "
        "with --restore-from=archive, or choose another --archive-to");
  }
  if (peers.archive->own_data.empty()) return std::nullopt;
  return wait_for_operator(
      "this member has no data, but the archive has its cluster's data: " + peers.archive->own_data,
      "if the cluster still exists, mount this member's disk, or start the other members and set "
      "--join. To restore the archive, stop the members and run 'etcdutl archive restore', or "
      "restart them with --restore-from=archive and --join. To start afresh with an empty cluster, "
      "choose another --archive-to, or a new --initial-cluster-token");
}

}  // namespace etcd::member
