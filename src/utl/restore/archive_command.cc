#include "utl/restore/archive_command.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/fetched_log.h"
#include "archive/follower.h"
#include "archive/member_db.h"
#include "archive/succession.h"
#include "archive/time_stamp.h"
#include "base/data_files.h"
#include "base/url.h"
#include "cli/output.h"
#include "datadir/contents.h"
#include "datadir/gate.h"
#include "restore/archive_restore.h"
#include "restore/founding.h"
#include "text/typed_time.h"
#include "utl/archive/follow.h"
#include "utl/archive/opened_archive.h"
#include "utl/file_owner.h"
#include "utl/printing.h"
#include "utl/restore/host.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveRestoreHelp =
    R"(Restores a cluster from an archive, to the latest state or to a chosen time.

The result is a new cluster with a new ID. Stop every member, and run the same command on every
host. Start the members only if the line "New cluster" is identical on all hosts.

The command has no dry run. With --settings-from, it replaces the member's data, and keeps the old
data in a before-* directory. Without that flag, it writes a new data directory.

Examples:
  etcdutl archive restore --settings-from etcd.service
  etcdutl archive restore --settings-from etcd.service --to 2027-01-31T10:14:59Z
  etcdutl archive restore /mnt/backup/etcd --to '15m ago' --data-dir /tmp/past)";

class ArchiveRestoreRun {
 public:
  explicit ArchiveRestoreRun(const ArchiveCall& call) : call_(call), host_(call.settings, world_) {}

  Status run() {
    TRY(host_.prepare_archive(call_.server));
    TRY(read_flags());
    if (flags_.copy.empty()) return restore_state();
    // The lock comes before the listing, or else a follower could get ahead of that listing.
    TRY_ASSIGN(const auto lock, lock_copy(flags_.copy, world_));
    Status done = restore_state();
    keep_owner_of_copy();
    if (!done && (!archive_ || !shortfall_.empty() || done.error().code == Errc::kNotExist))
      done.error().detail += archive::describe_copies(world_.files, flags_.copy);
    if (!done && done.error().code == Errc::kCorrupt)
      done.error().detail += "\nIf the damage is in the standing copy, restore without --copy.";
    if (done) warn_of_other_copies();
    return done;
  }

 private:
  // After the loss of a cluster and its archive, the follower may have moved the last backup aside.
  void warn_of_other_copies() const {
    const std::string copies = archive::describe_copies(world_.files, flags_.copy);
    if (copies.empty()) return;
    cli::note("Warning: " + flags_.copy + " may hold data that the restored state lacks." + copies);
  }

  Status restore_state() {
    TRY_ASSIGN(archive_, OpenedArchive::open_at(call_, flags_.to));
    TRY_ASSIGN(options_.source, find_source());
    TRY(check_lineage());
    options_.catalog = archive_->catalog();
    options_.new_revision =
        std::max(restore::revision_above(options_.catalog),
                 restore::bumped(options_.source.goal.revision, settings_.restore.revision_bump));
    TRY(check_revisions());
    archive::Follower follower(archive_->store(), world_.files, flags_.copy, world_.log);
    options_.follower = flags_.copy.empty() ? nullptr : &follower;
    TRY_ASSIGN(const restore::ArchiveRestored restored,
               restore::restore_archive(archive_->store(), world_.files, options_, world_.log,
                                        world_.progress));
    host_.take_old_ticket();
    report(restored);
    return {};
  }

  // The follower must be able to open the files that root has written in its folder.
  void keep_owner_of_copy() const {
    const auto keep_owner = owner_keeper(flags_.copy);
    if (!keep_owner) return;
    for (const char* name :
         {archive::kFollowedDb, archive::kFollowedNote, archive::kFollowerLock}) {
      const std::string path = base::join_path(flags_.copy, name);
      if (const Status kept = world_.files.exists(path) ? keep_owner(path) : Status(); !kept)
        world_.log.warn("failed to keep the owner of the standing copy",
                        {base::LogField(kept.error())});
    }
  }

  Status read_flags() {
    if (!flags_.copy.empty() && (flags_.name.empty() || flags_.to != "newest"))
      return fail(Errc::kInvalid, "--copy requires --name, and can restore only the newest state");
    if (!settings_.restore.wal_folder.empty() && flags_.name.empty())
      return fail(Errc::kInvalid, "--wal-dir applies to a single member, so it needs --name");
    if (settings_.host.has_peer_urls && !host_.is_used())
      return fail(Errc::kInvalid, "--initial-advertise-peer-urls needs --settings-from");
    options_ = {.name = flags_.name,
                .data_folder = settings_.data_folder,
                .wal_folder = settings_.restore.wal_folder,
                .replacement = host_.replacement(),
                .set_owner = owner_keeper(settings_.data_folder)};
    if (host_.is_used()) {
      options_.choose_members = [this](const std::string& db) { return choose_members(db); };
      return {};
    }
    MemberList& members = options_.members;
    TRY_ASSIGN(members, cluster::parse_initial_cluster(flags_.initial_cluster));
    const bool has_all = flags_.name.empty() && !members.empty();
    return cluster::check_initial_cluster(members, has_all ? members.front().name : flags_.name);
  }

  // Whether the replaced data is of this history's cluster, and has all that is archived of it.
  bool has_reached_end_of(const archive::History& history) const {
    const archive::Reach end = archive::end_of(history);
    return replaced_ && replaced_->cluster == history.cluster &&
           replaced_->state.revision >= end.revision;
  }

  // After the archive's end, the data that is replaced shows whether the cluster was idle.
  Result<archive::Source> find_source() {
    archive::Target target = archive_->target();
    const std::optional<std::int64_t> time_ms = std::exchange(target.time_ms, std::nullopt);
    if (replaced_ && time_ms && *time_ms <= wall_ms()) {
      auto newest = archive::find_target(archive_->store(), archive_->catalog(), target);
      if (newest && archive::end_of(*newest->history).time_ms < *time_ms &&
          has_reached_end_of(*newest->history)) {
        return newest;
      }
    }
    TRY(archive_->wait_for_target());
    return archive_->find();
  }

  // In a shared archive, only another cluster may have the wanted time or revision.
  Status check_lineage() const {
    const archive::Source& source = options_.source;
    if (!host_.is_used() || source.target.cluster) return {};
    TRY_ASSIGN(const auto all, archive_->histories());
    const auto [own, mark] = own_cluster_and_mark();
    std::vector<archive::HistoryPtr> choices = archive::histories_related_to(own, mark, all);
    // The member may have started empty after the loss of its data, so this is only a warning.
    if (choices.empty() && own != ClusterId()) {
      cli::note("Warning: this member belongs to cluster " + cluster::to_hex(own) +
                ", which has no history in this archive. The state to restore belongs to cluster " +
                cluster::to_hex(source.history->cluster) +
                ". Check that this is the right archive before you start the member.");
    }
    const auto is_found = [&](const archive::HistoryPtr& history) {
      return history->cluster == source.history->cluster;
    };
    if (choices.empty() || std::ranges::any_of(choices, is_found)) return {};
    std::ranges::copy_if(all, std::back_inserter(choices), is_found);
    return fail(Errc::kInvalid,
                "that state belongs to cluster " + cluster::to_hex(source.history->cluster) +
                    ", which is unrelated to this member's data. Check --to against these "
                    "histories, or choose one:" +
                    archive::describe_choices(choices, all));
  }

  // Returns the member's cluster and the mark of its restore; either is 0 if it is unknown. If the
  // database or the WAL is damaged, the head of any WAL segment still names the cluster.
  std::pair<ClusterId, std::uint32_t> own_cluster_and_mark() const {
    if (replaced_ && replaced_->cluster != ClusterId())
      return {replaced_->cluster, replaced_->successor_mark};
    const datadir::Paths paths(settings_.data_folder, settings_.restore.wal_folder);
    return {datadir::inspect(world_.files, paths, {}).ids.cluster,
            archive::load_writer_list(world_.files, paths.member).successor_mark};
  }

  // The operator may have chosen another cluster's history.
  bool is_said_to_be_newest() const {
    const archive::Source& source = options_.source;
    if (!replaced_ || replaced_->is_just_restored || !source.target.is_newest()) return false;
    return replaced_->cluster == source.history->cluster ||
           (!source.target.cluster && !source.target.history);
  }

  // The flags that every host needs to get this very state.
  std::vector<std::string> flags_for_all() const {
    std::vector<std::string> flags;
    if (const std::string bump = host_.needed_bump(options_.new_revision); !bump.empty())
      flags = {"--bump-revision", bump};
    const std::optional<std::int64_t> asked_ms = archive_->target().time_ms;
    if (asked_ms && options_.source.target.is_newest()) {
      flags.insert(flags.end(), {"--to", "newest"});
    } else if (asked_ms && text::parse_ago(flags_.to)) {
      flags.insert(flags.end(), {"--to", archive::time_text(*asked_ms)});
    }
    return flags;
  }

  Status lacks(const std::string& what) {
    shortfall_ = "the archive ends with " +
                 archive::describe_state(archive::end_of(*options_.source.history)) +
                 ", but this member's data " + what;
    if (datadir::judge_replacement(datadir::Cause::kRestore, datadir::Containment::kRefuted,
                                   datadir::consent_if(flags_.accepts_less)))
      return {};
    std::vector<std::string> flags = flags_for_all();
    flags.emplace_back("--accept-less");
    return fail(Errc::kInvalid,
                shortfall_ +
                    ". If that data is intact, keep it with `etcdutl recover`. To discard the "
                    "writes that only this member has, run this on every host:\n  " +
                    command_with(world_.command_line, flags));
  }

  Status check_has_replaced_writes() {
    const Revision revision = replaced_->state.revision;
    const std::string number = std::to_string(revision.value);
    if (revision > options_.source.goal.revision) return lacks("is at revision " + number);
    TRY_ASSIGN(const auto all, archive_->histories());
    const auto has_left = replaced_->has_left(*options_.source.history, all, archive_->store());
    if (!has_left) warn_of_uncompared_data(has_left.error());
    return has_left.value_or(false) ? lacks("has another write at revision " + number) : Status();
  }

  // These come before the long work.
  Status check_revisions() {
    if (is_said_to_be_newest()) TRY(check_has_replaced_writes());
    if (host_.needed_bump(options_.new_revision).empty()) return {};
    return fail(host_.lowering_error(options_.new_revision, flags_for_all()));
  }

  // A restore of the newest state on spare hosts succeeds this cluster in the archive, too.
  Status check_is_not_of_a_drill(const restore::DbState& restored) const {
    const archive::Source& source = options_.source;
    if (!replaced_ || replaced_->cluster == source.history->cluster || source.target.cluster ||
        source.target.history ||
        share_a_url(restored.started_voters(), replaced_->state.started_voters()))
      return {};
    TRY_ASSIGN(const auto all, archive_->histories());
    const auto own = std::ranges::find(all, replaced_->cluster, &archive::History::cluster);
    if (own == all.end() || !archive::succeeds(*source.history, **own, all)) return {};
    return fail(Errc::kInvalid, "this member's cluster was restored on other hosts; choose one:" +
                                    archive::describe_choices({*own, source.history}, all));
  }

  Result<MemberList> choose_members(const std::string& db) {
    TRY_ASSIGN(const restore::DbState restored, restore::read_db_state(world_.files, db));
    if (is_said_to_be_newest() && replaced_->state.revision == restored.revision &&
        replaced_->state.auth_revision > restored.auth_revision) {
      TRY(lacks("has later changes of users or roles"));
    }
    TRY(check_is_not_of_a_drill(restored));
    if (host_.has_given_members()) return host_.choose_members(restored, false);
    const auto last = last_state(restored, db + data_files::kLastMembersSuffix);
    if (last) return host_.choose_members(*last, true);
    const bool is_damaged = archive::is_unreadable(last.error());
    return is_damaged ? host_.choose_members(restored, false) : fail(last.error());
  }

  // The last state that the archive has of the cluster that is replaced: the hosts are its members.
  // Only a host that has lost its own data needs the file `path`.
  Result<restore::DbState> last_state(const restore::DbState& restored, const std::string& path) {
    const archive::Source& source = options_.source;
    TRY_ASSIGN(const auto all, archive_->histories());
    const archive::HistoryPtr history = archive::last_successor(source.history, all);
    const LogIndex end = archive::end_of(*history).index;
    if (history == source.history && source.goal.index == end) return restored;
    if (has_reached_end_of(*history) && replaced_->state.index >= end) return replaced_->state;
    const archive::Target newest{.cluster = history->cluster, .history = history->id};
    TRY_ASSIGN(const archive::Source found,
               archive::find_target(archive_->store(), archive_->catalog(), newest));
    (void)world_.files.remove(path);
    const auto built = archive::rebuild({.store = archive_->store(),
                                         .files = world_.files,
                                         .chain = *found.history,
                                         .base = *found.base,
                                         .goal = found.goal,
                                         .is_quick = true,
                                         .pruning = archive::Pruning::kAll},
                                        path, world_.progress);
    auto state = built ? restore::read_db_state(world_.files, path) : fail(built.error());
    (void)world_.files.remove(path);
    return state;
  }

  void report(const restore::ArchiveRestored& restored) const {
    archive::Source used = restored.source;
    if (used.shortfall.empty()) used.shortfall = shortfall_;
    warn_of_shortfall(used);
    const std::string cluster = cluster::to_hex(used.history->cluster);
    const std::string time = archive::time_text(restored.state.time_ms);
    Report report(settings_);
    report.line("Restored revision " + std::to_string(restored.state.revision.value) +
                " of cluster " + cluster + ", as it was at " + time + ".");
    report.line("The new cluster begins at revision " +
                std::to_string(restored.new_revision.value) + ".");
    for (const std::string& folder : restored.data_folders)
      report.line("Start a member with --data-dir " + folder);
    report.json().field("revision", restored.state.revision.value).field("clusterID", cluster);
    report.json().field("time", time).field("dataDirs", restored.data_folders);
    host_.report(restored.data_folders, report);
    report_new_cluster(restored.cluster, restored.new_revision, report);
    if (!flags_.name.empty() && restored.cluster.members.size() > 1) advise_other_hosts(report);
    report.finish();
  }

  // A member that runs writes to the archive, so that "newest" is another state from then on. And
  // "15m ago" is another time on each host.
  void advise_other_hosts(const Report& report) const {
    report.line("Restore all other members before you start the first.");
    std::vector<std::string> flags = flags_for_all();
    if (flags.empty()) return;
    if (flags_.accepts_less) flags.emplace_back("--accept-less");
    report.line("On the other hosts use " + base::join(flags, " "));
  }

  const ArchiveCall& call_;
  const World& world_ = call_.world;
  RestoreHost host_;
  const Settings& settings_ = host_.settings();
  const Settings::Archive& flags_ = settings_.archive;
  const std::optional<ReplacedMember>& replaced_ = host_.replaced();
  std::optional<OpenedArchive> archive_;
  restore::ArchiveRestoreOptions options_;
  std::string shortfall_;  // It says what the replaced data has, and the archive lacks.
};

}  // namespace

cli::Command restore_archive_command(Settings& settings, const World& world) {
  Settings::Archive& flags = settings.archive;
  const auto run =
      on_archive({0, 0, "archive restore requires exactly one argument"}, settings, world,
                 [](const ArchiveCall& call) { return outcome_of(ArchiveRestoreRun(call).run()); });
  return {
      .use = "restore {--settings-from SOURCE | <archive> --data-dir DIR} [options]",
      .summary = "Restores a cluster to the latest state or to a chosen time",
      .description = kArchiveRestoreHelp,
      .flags =
          {{.name = "data-dir",
            .value = &settings.data_folder,
            .help = "The data directory to create. Without --name, it gets a subdirectory for each "
                    "member"},
           {.name = "wal-dir",
            .value = &settings.restore.wal_folder,
            .help = "The directory for the WAL, if it should not be in the data directory"},
           settings_from_flag(settings),
           {.name = "to",
            .value = &flags.to,
            .help = "The state to restore: newest, a time like 2027-01-31T10:14:59Z or '15m ago', "
                    "or a revision"},
           {.name = "name",
            .value = &flags.name,
            .help = "Restore only the member with this name",
            .was_given = &settings.host.has_name},
           {.name = "bump-revision",
            .value = &settings.restore.revision_bump,
            .help = "Raise the revision by at least this much. The new revision always exceeds all "
                    "revisions in the archive"},
           {.name = "copy",
            .value = &flags.copy,
            .help = "Restore from the standing copy in this directory, which the restore consumes"},
           {.name = "initial-cluster",
            .value = &flags.initial_cluster,
            .help = "The members of the new cluster: name=URL,name=URL",
            .was_given = &settings.host.has_initial_cluster},
           {.name = "initial-advertise-peer-urls",
            .value = &settings.restore.peer_urls,
            .help = "This member's peer URLs, instead of those that --settings-from finds",
            .was_given = &settings.host.has_peer_urls}},
      .run = [&settings, run](const cli::Arguments& arguments) -> cli::Outcome {
        if (!settings.host.settings_from.empty() || !settings.data_folder.empty())
          return run(arguments);
        return cli::failed(cli::kExitError,
                           "required flag(s) \"data-dir\" not set; or use --settings-from");
      }};
}

}  // namespace etcd::utl
