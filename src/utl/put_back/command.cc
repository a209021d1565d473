#include "utl/put_back/command.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/url.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "cluster/member.h"
#include "kube/keys.h"
#include "utl/archive/opened_archive.h"
#include "utl/cluster_access.h"
#include "utl/past/archive_past.h"
#include "utl/past/cluster_past.h"
#include "utl/past/namespace_past.h"
#include "utl/past/past_flags.h"
#include "utl/printing.h"
#include "utl/put_back/report.h"
#include "utl/service/server_settings.h"
#include "utl/stop_request.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kPutBackHelp =
    R"(Puts deleted or changed keys back into a running cluster.

It reads the old keys from the cluster's own history, which reaches back to the last compaction,
or from --from or --archive. Without --write, it only lists the keys that differ. It leaves out
keys that had a lease.

Kubernetes objects need a stopped kube-controller-manager, except for missing Secrets, ConfigMaps
and Events. Volumes get the reclaim policy Retain. It skips an object whose owner or namespace is
missing, names it, and fails.

Examples:
  etcdutl put-back /app/ --at 16
  etcdutl put-back /app/ --at 16 --write
  etcdutl put-back /app/ --from /var/backups/etcd/etcd.db --write
  etcdutl put-back '' --from /var/lib/etcd/member/damaged/1801390499 --settings-from etcd.service)";

constexpr std::string_view kArchivePutBackHelp =
    R"(Puts deleted or changed keys back into a running cluster, from an archive.

Without --write, it only lists the keys that differ. It leaves out keys that had a lease. For
Kubernetes objects, see `etcdutl put-back --help`.

With --settings-from, it connects to that member by default. It then refuses a cluster that has no
history in the archive, unless you give --cluster. You also need --cluster to take keys from an
unrelated cluster that shares the archive.

Examples:
  etcdutl archive put-back /mnt/backup/etcd /app/ --at '15m ago'
  etcdutl archive put-back --settings-from etcd.service --namespace team --write)";

constexpr const char* kPutBackUsage =
    "archive put-back requires an archive, and a prefix or --namespace";

struct PutBackFlags {
  std::string at;
  std::string kube_namespace;
  std::string archive;  // It is empty for `archive put-back`, which has it as an argument.
  std::string from;
  PutBackOptions options;
  ClusterAccess cluster;
  bool has_at = false;
  bool has_namespace = false;
  bool has_archive = false;
  bool has_from = false;

  std::optional<Revision> revision() const { return revision_in(at); }
};

// `call` has the prefixes. Its place is empty unless the keys come from an archive.
class PutBackRun {
 public:
  PutBackRun(const ArchiveCall& call, PutBackFlags& flags)
      : call_(call), flags_(flags), report_(call.settings) {}

  cli::Outcome run() {
    const StopMode mode(OnStop::kExit);
    TRY(check_arguments());
    const bool has_endpoints_flag = !flags_.cluster.flags.endpoints.empty();
    if (call_.server) aim_at(*call_.server);
    TRY_ASSIGN(connector_, flags_.cluster.open());
    if (call_.server && !has_endpoints_flag) warn_if_diverted_from(*call_.server);
    TRY_ASSIGN(target_, connect());
    cli::note("The target is cluster " + cluster::to_hex(target_) + " at " + endpoints() + ".");
    const auto keys = read_keys();
    if (!keys && keys.error().code == Errc::kKeyNotFound) return outcome_of(fail(keys.error()));
    if (!keys) return cli::failed(cli::kExitError, describe(keys.error()));
    // Reading a backup may take so long that the idle connection is lost.
    TRY_ASSIGN(const ClusterId reached, connect());
    if (reached != target_)
      return cli::failed(cli::kExitError, "more than one cluster has answered at " + endpoints());
    const auto search = [this](const KeySelection& names) {
      return source_->read(names, revision_);
    };
    return put_back_and_report(*cluster_, {*keys, selection_, search}, flags_.options, report_);
  }

 private:
  bool reads_archive() const { return !call_.place.empty(); }

  // The first endpoint decides about TLS. The tools' usual endpoint needs no client certificate.
  void aim_at(ServerSettings server) {
    const auto is_usual = [](const std::string& url) {
      return url == "http://127.0.0.1:2379" || url == "http://localhost:2379";
    };
    if (!server.ca_file.empty()) std::ranges::stable_partition(server.endpoints, is_usual);
    flags_.cluster.use_defaults_of(server);
  }

  void warn_if_diverted_from(const ServerSettings& server) const {
    const auto is_same = [](const std::string& url, const std::string& endpoint) {
      return url.ends_with(endpoint);
    };
    if (std::ranges::find_first_of(server.endpoints, connector_->endpoints(), is_same) ==
        server.endpoints.end())
      cli::note(
          "Warning: ETCDCTL_ENDPOINTS overrides --settings-from, and contains none of that "
          "member's URLs.");
  }

  cli::Outcome check_arguments() const {
    if (reads_archive() && flags_.at.empty() && flags_.kube_namespace.empty())
      return cli::failed(cli::kExitError, "required flag(s) \"at\" not set");
    const Settings::Host& host = call_.settings.host;
    TRY(check_no_flag_is_empty({{"--at", flags_.has_at, flags_.at},
                                {"--namespace", flags_.has_namespace, flags_.kube_namespace},
                                {"--archive", flags_.has_archive, flags_.archive},
                                {"--from", flags_.has_from, flags_.from},
                                {"--settings-from", host.has_settings_from, host.settings_from}}));
    if (call_.words.empty() && flags_.kube_namespace.empty())
      return cli::bad_arguments("put-back requires a prefix or --namespace");
    if (reads_archive() || flags_.revision()) return {};
    if (!flags_.from.empty() && (flags_.at.empty() || flags_.at == "newest")) return {};
    return cli::bad_arguments(
        "--at must be a revision before the deletion; `etcdctl requests --deleted` lists "
        "deletions. A time needs --archive");
  }

  std::string endpoints() const { return cli::printable(base::join(connector_->endpoints(), ",")); }

  tl::expected<ClusterId, cli::Failure> connect() {
    // The cluster's own history keeps its client.
    if (cluster_) first_client_ = std::move(cluster_);
    TRY_ASSIGN(cluster_, connector_->open_client(connector_->endpoints()));
    const auto response = cluster_->call(client::TxnRequest{});  // It needs no permission.
    if (response) return ClusterId(response->header.cluster_id);
    return cli::failed(cli::kExitError, endpoints() + ": " + response.error().text());
  }

  Result<PastKeys> read_keys() {
    selection_ = select();
    TRY_ASSIGN(source_, open_source());
    TRY_ASSIGN(revision_, choose_revision(*source_));
    TRY_ASSIGN(PastKeys keys, source_->read(selection_, revision_));
    for (const std::string& prefix : selection_.prefixes) {
      const auto first = keys.entries().lower_bound(prefix);
      const bool matches = first != keys.entries().end() && first->first.starts_with(prefix);
      if (!keys.entries().empty() && !matches)
        cli::note("Warning: no key matches " + cli::listed_name(prefix));
    }
    return keys;
  }

  // With --namespace, the prefixes are the roots of Kubernetes' keys.
  KeySelection select() const {
    KeySelection selection{.prefixes = call_.words,
                           .kube_namespace = flags_.kube_namespace,
                           .rewinds_terminating = true};
    if (flags_.kube_namespace.empty()) return selection;
    if (call_.words.empty()) selection.prefixes.emplace_back(kube::kDefaultRoot);
    for (std::string& root : selection.prefixes) {
      if (!root.ends_with('/')) root += '/';
    }
    return selection;
  }

  Result<std::unique_ptr<KeySource>> open_source() {
    if (reads_archive()) {
      TRY_ASSIGN(archive_, OpenedArchive::open_at(call_, flags_.at.empty() ? "newest" : flags_.at));
      if (call_.server) TRY(check_target_is_in(*archive_));
      return open_archive_past(*archive_, target_, call_.world.progress);
    }
    TRY(read_cluster_flag(call_.settings));
    if (call_.server) TRY(check_target_by_own_archive());
    if (flags_.from.empty()) return open_cluster_past(*cluster_, *flags_.revision());
    return open_files_of(call_, flags_.from, flags_.revision(), target_);
  }

  // Each restore changes the cluster's id, so the keys may well come from another id.
  Status check_target_is_in(const OpenedArchive& archive) const {
    const auto is_target_or_named = [&](const archive::Chain& chain) {
      return chain.cluster == target_ || chain.cluster == archive.target().cluster;
    };
    if (std::ranges::any_of(archive.catalog(), is_target_or_named)) return {};
    TRY_ASSIGN(const auto all, archive.histories());
    if (all.empty()) return {};
    return fail(Errc::kInvalid,
                "refused: the target cluster " + cluster::to_hex(target_) +
                    " has no history in the archive. Check --endpoints and ETCDCTL_ENDPOINTS. If "
                    "the target is right, name the source with --cluster. The archive has:" +
                    archive::describe_choices(all, all));
  }

  // The keys come from elsewhere, so a storage that is down must not stop the command.
  Status check_target_by_own_archive() const {
    const ServerSettings& server = *call_.server;
    if (server.archive == std::string() || connector_->endpoints() == server.endpoints) return {};
    ArchiveCall own = call_;
    const Status completed = take_archive_of_server(own);
    const auto archive = completed ? OpenedArchive::open(own, {}) : fail(completed.error());
    if (archive) return check_target_is_in(*archive);
    cli::note("Warning: the target was not compared with the archive: " +
              describe(archive.error()));
    return {};
  }

  // Returns the revision of --at, or the last one before the namespace began to terminate.
  Result<Revision> choose_revision(KeySource& source) const {
    if (flags_.kube_namespace.empty()) return source.revision();
    const std::string key =
        kube::key_of(selection_.prefixes.front(), kube::kNamespaces, flags_.kube_namespace);
    using Version = NamespaceHistory::Version;
    const auto version_at = [&](std::optional<Revision> at) -> Result<std::optional<Version>> {
      TRY_ASSIGN(const auto kv, source.key_at(key, at.value_or(source.revision())));
      if (!kv) return std::nullopt;
      return Version{Revision(kv->mod_revision), kv->value};
    };
    const auto last_deletion = [&] { return source.last_deletion(key); };
    const SearchFrom from =
        reads_archive() && flags_.at.empty() ? SearchFrom::kNewest : SearchFrom::kGivenMoment;
    TRY_ASSIGN(const auto alive, before_termination({version_at, last_deletion}, from));
    if (!alive) return source.revision();
    report_.line("Revision " + std::to_string(alive->value) + " is the last before the namespace " +
                 flags_.kube_namespace + " began to terminate.");
    return *alive;
  }

  const ArchiveCall& call_;
  PutBackFlags& flags_;
  Report report_;
  std::unique_ptr<reach::Connector> connector_;
  std::unique_ptr<client::Client> cluster_, first_client_;
  ClusterId target_;
  std::optional<OpenedArchive> archive_;
  std::unique_ptr<KeySource> source_;
  KeySelection selection_;
  Revision revision_;
};

cli::Outcome put_back_from_any_source(ArchiveCall call, PutBackFlags& flags) {
  if (!flags.from.empty() && !flags.archive.empty())
    return cli::bad_arguments("put-back takes either --from or --archive");
  if (!call.settings.host.settings_from.empty()) {
    Status read = read_server_of(call);
    if (read && !call.place.empty()) read = take_archive_of_server(call);
    if (!read) return cli::failed(cli::kExitError, describe(read.error()));
  }
  return PutBackRun(call, flags).run();
}

std::vector<cli::Flag> flags_of(PutBackFlags& flags) {
  std::vector<cli::Flag> all = reach::table_of(flags.cluster.flags);
  all.push_back({.name = "at",
                 .value = &flags.at,
                 .help = "A revision before the deletion. With an archive, it can also be newest, "
                         "or a time like 2027-01-31T10:14:59Z or '15m ago'",
                 .was_given = &flags.has_at});
  all.push_back({.name = "write",
                 .value = &flags.options.writes,
                 .help = "Write the missing keys. Without this flag, nothing is changed"});
  all.push_back({.name = "overwrite",
                 .value = &flags.options.overwrites,
                 .help = "With --write, also reset existing keys to their old values"});
  all.push_back({.name = "controllers-stopped",
                 .value = &flags.options.target.has_stopped_controllers,
                 .help = kube::kStoppedFlagHelp});
  all.push_back({.name = "allow-unreadable",
                 .value = &flags.options.allows_unreadable,
                 .help = "Also write missing claims and namespaces that are encrypted, and objects "
                         "whose owner is. It never covers a volume"});
  all.push_back({.name = "namespace",
                 .value = &flags.kube_namespace,
                 .help = "Select this Kubernetes namespace and its objects, as they were before it "
                         "started terminating. With an archive, --at is then optional",
                 .was_given = &flags.has_namespace});
  return all;
}

}  // namespace

cli::Command archive_put_back_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<PutBackFlags>();
  const auto run = [flags](const ArchiveCall& call) -> cli::Outcome {
    if (call.place.empty()) return cli::failed(cli::kExitError, "the archive's name is empty");
    return PutBackRun(call, *flags).run();
  };
  return {.use = "put-back <archive> [prefix...] [--at {time}] [options]",
          .summary = "Puts deleted keys back into a running cluster",
          .description = kArchivePutBackHelp,
          .flags = flags_of(*flags),
          .run = on_archive({0, SIZE_MAX, kPutBackUsage}, settings, world, run)};
}

cli::Command put_back_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<PutBackFlags>();
  std::vector<cli::Flag> all = flags_of(*flags);
  all.push_back({.name = "archive",
                 .value = &flags->archive,
                 .help = "Read the old keys from this archive. The command 'archive put-back' has "
                         "more flags for archives",
                 .was_given = &flags->has_archive});
  all.push_back({.name = "from",
                 .value = &flags->from,
                 .help = "Read the old keys from `PATH`, without changing it: a directory of kept "
                         "files, a snapshot or a database file. --at is then optional",
                 .was_given = &flags->has_from});
  all.push_back({.name = "cluster",
                 .value = &settings.archive.cluster,
                 .help = "The `ID` of the source cluster in the archive. With this flag, "
                         "--settings-from accepts a target that has no history there"});
  all.push_back({.name = "settings-from",
                 .value = &settings.host.settings_from,
                 .help = kSettingsSources,
                 .was_given = &settings.host.has_settings_from});
  return {
      .use = "put-back [prefix...] {--at REVISION | --from PATH} [options]",
      .summary = "Puts deleted keys back, from the cluster's history, a backup or kept files",
      .description = kPutBackHelp,
      .flags = std::move(all),
      .run = [flags, &settings, &world](const cli::Arguments& arguments) {
        return put_back_from_any_source({world, settings, flags->archive, arguments.words}, *flags);
      }};
}

}  // namespace etcd::utl
