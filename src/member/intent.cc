#include "member/intent.h"

#include <algorithm>
#include <filesystem>
#include <functional>

#include "base/random_number.h"
#include "base/volume.h"
#include "member/archive_source.h"
#include "member/lifecycle/wanted_members.h"
#include "member/room_options.h"
#include "member/witness_side.h"

namespace etcd::member {

namespace {

// Only the first member of --initial-cluster restores, as a cluster of one, and the others join it.
// So no two members can restore different states.
bool may_bootstrap(const Config& config, const Intent& intent) {
  if (!intent.restores)
    return intent.is_new && (intent.discovers || config.is_set("initial-cluster"));
  const auto& members = intent.node.start.initial_cluster;
  return !members.empty() && members.front().name == config.member.name;
}

std::string source_of_data(const Config& config) {
  if (!config.lifecycle.restore_from.empty()) return "--restore-from";
  const Texts own = base::to_strings(config.cluster.initial_advertise_peer_urls);
  const auto is_own = [&](const std::string& url) { return std::ranges::count(own, url) > 0; };
  if (!std::ranges::all_of(base::to_strings(config.repair.join), is_own)) return "--join";
  return config.repair.mode == "lossy" && !config.archive.to.empty() ? "--repair=lossy" : "";
}

// With --force-new-cluster nothing is repaired: a restart would force a new cluster once more, and
// split the one that has grown from it.
policy::RepairOptions repair_options(const Config& config, base::FileSystem& files,
                                     base::Metrics& metrics, base::Logger& logger) {
  const bool is_forced = config.maintenance.force_new_cluster;
  policy::RepairOptions options{
      .is_enabled = config.repair.mode != "never" && !is_forced,
      .join = is_forced ? Texts() : base::to_strings(config.repair.join),
      .peer_urls = base::to_strings(config.cluster.initial_advertise_peer_urls),
      .has_default_peer_urls = !config.is_set("initial-advertise-peer-urls"),
      .remove_absent_after = config.repair.remove_absent_after,
      .expects_removals =
          config.repair.remove_absent_after > Duration(0) || config.lifecycle.shrink_on_stop,
      .is_unwanted = std::bind_front(is_unwanted, std::cref(config), std::ref(files)),
      .process = base::random_number() | 1,
      .free_bytes = base::free_bytes_in,
      .metrics = &metrics,
      .archive_to = config.archive.to,
      .archive_key_file = config.archive.key_file,
      .is_replica = config.cluster.is_replica};
  if (options.remove_absent_after > Duration(0)) {
    metrics.gauge("etcdpp_remove_absent_after_seconds", "The value of --remove-absent-after.")
        .set(std::chrono::duration<double>(options.remove_absent_after).count());
  }
  metrics.gauge("etcdpp_max_learners", "The value of --max-learners.")
      .set(static_cast<double>(config.cluster.max_learners));
  // The leader removes unwanted members even if no other absence is too long.
  const bool has_list = config.lifecycle.shrink_on_stop && !config.lifecycle.flags_dir.empty();
  if (has_list && options.remove_absent_after == Duration(0))
    options.remove_absent_after = Duration::max();
  if (!options.is_enabled || config.archive.to.empty()) return options;
  options.write_db_from_archive = [&config, &files, &logger](const std::string& path,
                                                             std::mutex& wal_mutex) {
    return write_db_from_archive(config, files, path, wal_mutex, logger);
  };
  options.is_lossy = config.repair.mode == "lossy";
  return options;
}

// The doctor judges by these what the member would do after the loss of its disk.
void export_start_flags(const Config& config, const Intent& intent, base::Metrics& metrics) {
  const bool may_found = intent.may_bootstrap || intent.source_of_data != "--join";
  metrics.gauge("etcdpp_may_bootstrap", "1 if this member's flags let it bootstrap a new cluster.")
      .set(intent.is_new && !intent.restores && may_found ? 1 : 0);
  const auto add = [&](const char* flag, const std::string& url) {
    metrics
        .gauge("etcdpp_start_url", "1 for each URL of --join and --initial-cluster.",
               {{"flag", flag}, {"url", url}})
        .set(1);
  };
  for (const Url& url : config.repair.join) add("join", url.to_string());
  if (intent.discovers) return;
  for (const cluster::InitialMember& member : intent.node.start.initial_cluster) {
    for (const std::string& url : member.peer_urls) add("initial-cluster", url);
  }
}

}  // namespace

Result<Intent> intent_of(const Config& config, base::FileSystem& files, base::Metrics& metrics,
                         base::Logger& logger) {
  const LifecycleConfig& flags = config.lifecycle;
  Intent intent{.is_new = config.cluster.is_new(),
                .discovers = !config.discovery.srv.empty() || !config.discovery.endpoints.empty(),
                .restores = !flags.restore_from.empty(),
                .restores_newest = flags.restore_from == config::kFromArchive &&
                                   flags.restore_to == LifecycleConfig().restore_to &&
                                   flags.restore_history.empty(),
                .has_archive = !config.archive.to.empty(),
                .requires_empty_archive = flags.require_empty_archive,
                .is_self_restart = config.is_self_restart,
                .source_of_data = source_of_data(config)};
  TRY_ASSIGN(intent.node, node_options(config, metrics));
  intent.repair = repair_options(config, files, metrics, logger);
  TRY_ASSIGN(intent.repair.witness, witness_options(config));
  if (auto members = cluster::parse_initial_cluster(config.cluster.initial_cluster))
    intent.node.start.initial_cluster = std::move(*members);
  intent.may_bootstrap = may_bootstrap(config, intent);
  export_start_flags(config, intent, metrics);
  return intent;
}

}  // namespace etcd::member
