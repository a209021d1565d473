#include "utl/preflight/command.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "base/url.h"
#include "cli/terminal.h"
#include "cluster/member.h"
#include "cluster/older_members.h"
#include "datadir/paths.h"
#include "datadir/stored_state.h"
#include "node/applying/v2_data.h"
#include "policy/repair/member_log.h"
#include "reach/cluster.h"
#include "utl/cluster_access.h"
#include "utl/preflight/migration_plan.h"
#include "utl/report.h"
#include "utl/service/server_settings.h"
#include "wal/read_entries.h"
#include "wal/snap_file.h"

namespace etcd::utl {

namespace {

constexpr std::chrono::seconds kStatusTimeout{5};

bool needs_login(const client::Error& error) {
  return error.code == client::Code::kInvalidArgument ||
         error.code == client::Code::kPermissionDenied;
}

reach::Answer<RunningMember> examine_member(const client::Member& member,
                                            const std::vector<reach::MemberSample>& samples) {
  RunningMember running{.name = member.name.empty() ? cluster::to_hex(member.ID) : member.name};
  if (!member.isLearner) running.voter_id = MemberId(member.ID);
  running.urls = member.clientURLs;
  running.urls.insert(running.urls.end(), member.peerURLs.begin(), member.peerURLs.end());
  const auto sample = std::ranges::find(samples, member.ID, &reach::MemberSample::id);
  if (sample == samples.end()) {
    running.troubles = {"it has never started"};
  } else if (sample->is_denied) {
    return cli::failed(cli::kExitError, running.name + " refuses its status; give --user root");
  } else if (const auto& status = sample->status; !status) {
    running.troubles = {sample->error};
  } else {
    running.version = cluster::parse_version(status->version);
    running.is_replaced = !status->etcdpp_version.empty();
    if (status->downgradeInfo && status->downgradeInfo->enabled)
      running.downgraded_to = cluster::parse_version(status->storageVersion);
    running.troubles = status->errors;
    if (!running.version) running.troubles.emplace_back("its version cannot be read");
  }
  return running;
}

// The question for the state of authentication is an entry of the log, at which 3.4 would exit.
reach::Answer<RunningCluster> examine_cluster(ClusterAccess& access) {
  TRY_ASSIGN(const auto connector, access.open());
  TRY_ASSIGN(client::Client* const connected, connector->client());
  reach::Cluster reached(*connector);
  if (const cli::Outcome listed = reached.list_members(); !listed)
    return cli::failed(cli::kExitNoConnection, listed.error().text);
  reached.sample(std::max<base::Duration>(kStatusTimeout, connector->connect_timeout()));
  RunningCluster cluster;
  for (const client::Member& member : reached.members()) {
    TRY_ASSIGN(RunningMember running, examine_member(member, reached.samples()));
    cluster.members.push_back(std::move(running));
  }
  const auto may_ask = [](const RunningMember& one) { return one.version >= cluster::kOldestPeer; };
  if (!std::ranges::all_of(cluster.members, may_ask)) return cluster;
  const auto auth = connected->call(client::AuthStatusRequest());
  if (!auth && !needs_login(auth.error())) return cli::failed(cli::kExitError, auth.error().text());
  cluster.has_auth = !auth || auth->enabled;
  return cluster;
}

struct RunningLog {
  std::string snap_folder;
  wal::Snapshot snapshot;
  std::vector<raft::Entry> entries;
};

Result<RunningLog> read_running_log(const ServerSettings& server, base::FileSystem& files) {
  TRY_ASSIGN(const std::string data, server.data_folder);
  TRY_ASSIGN(const std::string wal, server.wal_folder);
  const datadir::Paths paths(data, wal);
  TRY_ASSIGN(const std::vector<std::string> names, wal::list_snap_files(files, paths.snap));
  wal::Snapshot snapshot;
  if (!names.empty()) {
    TRY_ASSIGN(const raft::Snapshot newest,
               wal::read_snap_file(files, base::join_path(paths.snap, names.front())));
    snapshot = {.index = newest.metadata.index,
                .term = newest.metadata.term,
                .conf_state = newest.metadata.conf_state};
  }
  TRY_ASSIGN(auto entries, wal::read_entries_so_far(files, paths.wal, snapshot));
  return RunningLog{paths.snap, std::move(snapshot), std::move(entries)};
}

Status check_v2_store_of(const RunningLog& log, base::FileSystem& files) {
  return node::check_no_v2_keys(datadir::read_v2_store(files, log.snap_folder, log.snapshot),
                                log.entries);
}

// Before 3.5.31 and 3.6.12, etcd lists an updated learner as a voter. Only its files show that.
void find_hidden_learners(const RunningLog& log, const RunningCluster& cluster,
                          MigrationPlan& plan) {
  for (const RunningMember& member : cluster.members) {
    if (member.voter_id == MemberId(0) ||
        !policy::is_learner_after(log.snapshot, log.entries, member.voter_id))
      continue;
    plan.first.push_back("remove member " + member.name +
                         ", and add it again: it is listed as a voter, but is a learner");
  }
}

// A host may have members of several clusters, also with equal names.
bool has_member(const RunningCluster& cluster, const ServerSettings& server) {
  std::vector<std::string> urls = server.advertised_client_urls;
  for (const std::string_view url : base::split(server.peer_urls, ',')) urls.emplace_back(url);
  return std::ranges::any_of(cluster.members, [&](const RunningMember& member) {
    return member.name == server.name &&
           std::ranges::find_first_of(member.urls, urls) != member.urls.end();
  });
}

void examine_host(const Result<ServerSettings>& server, const RunningCluster& cluster,
                  base::FileSystem& files, MigrationPlan& plan) {
  if (!server) return plan.first.push_back("correct the settings: " + server.error().detail);
  if (!has_member(cluster, *server)) {
    return plan.first.push_back(
        "give the --endpoints of this host's cluster: the one that has "
        "answered has no member " +
        server->name + " with its URLs");
  }
  plan.notes.insert(plan.notes.end(), server->old_flags.begin(), server->old_flags.end());
  const Result<RunningLog> log = read_running_log(*server, files);
  if (log) {
    find_hidden_learners(*log, cluster, plan);
  } else {
    plan.notes.push_back("cannot look for learners that are listed as voters: " +
                         describe(log.error()));
  }
  const auto has_v2 = [](const RunningMember& one) { return cluster::runs_below(one.version, 6); };
  if (std::ranges::none_of(cluster.members, has_v2)) return;
  const Status has_none = log ? check_v2_store_of(*log, files) : fail(log.error());
  if (has_none) return;
  if (has_none.error().code != Errc::kUnsupported) {
    plan.first.push_back("let this command read the member's files, to look for v2 keys: " +
                         describe(has_none.error()));
  } else {
    (server->may_drop_v2_keys ? plan.notes : plan.first).push_back(has_none.error().detail);
  }
}

void print_plan(const RunningCluster& cluster, const MigrationPlan& plan, Report& report) {
  static constexpr std::array kWays = {"unknown", "member-by-member", "all-at-once", "done"};
  report.json().field("ready", plan.first.empty());
  report.json().field("way", kWays.at(static_cast<std::size_t>(plan.way)));
  report.json().key("members").begin_array();
  for (const RunningMember& member : cluster.members) {
    std::string server = member.version ? "etcd " + cluster::to_string(*member.version) : "unknown";
    if (member.is_replaced) server = "etcd++";
    report.line("Member " + cli::printable(member.name) + ": " + server);
    report.json().begin_object().field("name", member.name).field("server", server).end_object();
  }
  report.json().end_array();
  const auto print_one = [&](const char* key, const std::string& label, const std::string& text) {
    if (!text.empty()) report.line(label + cli::printable(text));
    report.json().field(key, text);
  };
  const auto print_all = [&](const char* key, const std::string& label, const auto& texts) {
    report.json().key(key).begin_array();
    for (const std::string& text : texts) {
      report.line(label + cli::printable(text));
      report.json().text(text);
    }
    report.json().end_array();
  };
  print_all("notes", "Note: ", plan.notes);
  print_all("first", "First: ", plan.first);
  print_one("wayThere", "The way: ", plan.way_there);
  print_one("wayBack", "The way back: ", plan.way_back);
  report.finish();
}

cli::Outcome run_preflight(ClusterAccess& access, const Settings& settings, const World& world) {
  const std::string& source = settings.host.settings_from;
  std::optional<Result<ServerSettings>> server;
  if (!source.empty()) server = read_own_server_settings(source, world.files);
  if (server && *server) {
    note_found_member(**server);
    access.use_defaults_of(**server);
  }
  // Without the settings, the endpoint may be wrong, and a failed connection would hide the cause.
  if (server && !*server) cli::note("Warning: " + cli::printable(server->error().detail));
  TRY_ASSIGN(RunningCluster cluster, examine_cluster(access));
  if (server && *server) cluster.version_limit = (*server)->version_limit;
  MigrationPlan plan = plan_migration(cluster);
  if (server) {
    examine_host(*server, cluster, world.files, plan);
  } else {
    plan.notes.emplace_back("settings and v2 keys are not checked without --settings-from");
  }
  Report report(settings);
  print_plan(cluster, plan, report);
  if (plan.first.empty()) return {};
  return cli::failed(cli::kExitError, "the cluster is not ready for the migration");
}

}  // namespace

cli::Command preflight_command(Settings& settings, const World& world) {
  const auto access = std::make_shared<ClusterAccess>();
  std::vector<cli::Flag> flags = reach::table_of(access->flags);
  flags.push_back(
      {.name = "settings-from", .value = &settings.host.settings_from, .help = kSettingsSources});
  return {.use = "preflight [options]",
          .summary = "Shows how to migrate a running etcd cluster to etcd++, and how to go back",
          .flags = std::move(flags),
          .run = [access, &settings, &world](const cli::Arguments&) -> cli::Outcome {
            if (settings.format != "simple" && settings.format != "json")
              return cli::bad_arguments("preflight has no output format " + settings.format);
            return run_preflight(*access, settings, world);
          }};
}

}  // namespace etcd::utl
