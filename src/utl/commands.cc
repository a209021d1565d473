#include "utl/commands.h"

#include <utility>

#include "apply/snapshot.h"
#include "bolt/read_file.h"
#include "cli/completion.h"
#include "cli/output.h"
#include "cli/product.h"
#include "cluster/version.h"
#include "datadir/paths.h"
#include "restore/founding.h"
#include "restore/restore.h"
#include "restore/snapshot_copy.h"
#include "utl/archive_commands.h"
#include "utl/file_owner.h"
#include "utl/files/check_command.h"
#include "utl/files/db_lock.h"
#include "utl/files/defragment.h"
#include "utl/files/history_hash.h"
#include "utl/files/migration.h"
#include "utl/files/space_command.h"
#include "utl/past/export_command.h"
#include "utl/preflight/command.h"
#include "utl/printing.h"
#include "utl/put_back/command.h"
#include "utl/recover/command.h"
#include "utl/recover/rejoin_command.h"
#include "utl/restore/host.h"
#include "utl/restore/member_lists.h"
#include "utl/setup/cert_command.h"
#include "utl/setup/init_command.h"
#include "utl/snapshot_status.h"

namespace etcd::utl {

namespace {

using cli::Arguments;
using cli::Command;
using cli::Outcome;

constexpr std::string_view kSnapshotRestoreHelp =
    R"(Restores a member from a snapshot. The cluster loses all writes made after the snapshot.

Stop every member, and restore the same file on every host before you start any member. Raise the
revision above the old cluster's, so that Kubernetes and other clients notice the restore.

The command has no dry run. With --settings-from, it replaces the member's data, and keeps the old
data in a before-* directory. Without that flag, it writes a new data directory.

Examples:
  etcdutl snapshot restore etcd.db --data-dir default.etcd
  etcdutl snapshot restore etcd.db --settings-from etcd.service --bump-revision 3000000000 \
    --mark-compacted)";

constexpr std::string_view kSnapshotStatusHelp =
    R"(Verifies a snapshot, and prints its hash, revision, number of keys, size and version.
Do not restore a snapshot for which this command fails.

Examples:
  etcdutl snapshot status /var/backups/etcd/etcd.db -w table)";

tl::unexpected<cli::Failure> failure(const Error& error) {
  return cli::failed(cli::kExitError, text_of(error));
}

cli::Flag checksums_flag(Settings& settings) {
  return {.name = "checksums",
          .value = &settings.checksums,
          .help = "enforce or warn; warn uses pages with a wrong checksum, to rescue a last copy",
          .choices = {"enforce", "warn"}};
}

Result<bolt::OnMismatch> on_mismatch_of(const Settings& settings, const World& world) {
  if (settings.checksums == "enforce") return bolt::OnMismatch();
  if (settings.checksums == "warn") return bolt::log_mismatches(world.log);
  return fail(Errc::kInvalid, "--checksums must be enforce or warn");
}

Result<bolt::ReadTx> read_db(const std::string& path, const Settings& settings,
                             const World& world) {
  TRY(world.files.file_size(path));
  TRY_ASSIGN(const bolt::OnMismatch on_mismatch, on_mismatch_of(settings, world));
  const auto open = [&] { return bolt::read_file(world.files, path, on_mismatch); };
  auto db = open_once_unlocked(open, settings.lock_timeout, world.progress);
  if (db || db.error().code != Errc::kCorrupt) return db;
  return fail(Errc::kCorrupt, "invalid database (" + db.error().detail + ")");
}

Outcome show_status(const Arguments& arguments, const Settings& settings, const World& world) {
  if (arguments.count() != 1)
    return cli::bad_arguments("snapshot status requires exactly one argument");
  TRY_ASSIGN(const cli::Format format, format_of(settings.format));
  const auto db = read_db(arguments[0], settings, world);
  if (!db) return failure(db.error());
  const auto status = snapshot_status(*db, world.progress);
  if (!status) return failure(status.error());
  const Status checked = restore::check_snapshot_digest(world.files, arguments[0], world.progress);
  if (!checked) return failure(checked.error());
  cli::print(print_status(*status, format));
  return {};
}

Outcome show_hash(const Arguments& arguments, const Settings& settings, const World& world) {
  if (arguments.count() != 1) {
    return cli::failed(cli::kExitError,
                       "accepts 1 arg(s), received " + std::to_string(arguments.count()));
  }
  TRY_ASSIGN(const cli::Format format, format_of(settings.format));
  const auto db = read_db(arguments[0], settings, world);
  if (!db) return failure(db.error());
  const auto hash = history_hash(*db, Revision(settings.hash_revision), world.progress);
  if (!hash) return failure(hash.error());
  cli::print(print_hash(*hash, format));
  return {};
}

Result<cluster::Bootstrap> new_cluster(const Settings::Restore& flags, const World& world) {
  TRY_ASSIGN(const MemberList initial,
             checked_members({flags.name, flags.peer_urls, flags.initial_cluster}, world.resolve));
  return cluster::bootstrap(initial, flags.token, flags.name);
}

Outcome run_restore(const Arguments& arguments, const Settings& given, const World& world) {
  RestoreHost host(given, world);
  const Settings& settings = host.settings();
  const Settings::Restore& flags = settings.restore;
  if (arguments.count() != 1)
    return cli::bad_arguments("snapshot restore requires exactly one argument");
  if ((flags.revision_bump > 0) != flags.mark_compacted) {
    return cli::bad_arguments("--mark-compacted required if --revision-bump > 0");
  }
  const auto on_mismatch = on_mismatch_of(given, world);
  if (!on_mismatch) return failure(on_mismatch.error());
  const Status prepared = host.prepare_snapshot(arguments[0]);
  if (!prepared) return failure(prepared.error());
  auto cluster = host.is_used() ? cluster::Bootstrap() : new_cluster(flags, world);
  if (!cluster) return failure(cluster.error());
  restore::RestoreOptions options{
      .snapshot = arguments[0],
      .check_digest = !flags.skip_hash_check,
      .on_mismatch = *on_mismatch,
      .data_folder = settings.data_folder.empty() ? flags.name + ".etcd" : settings.data_folder,
      .wal_folder = flags.wal_folder,
      .revision_bump = flags.revision_bump,
      .initial_map_bytes = flags.initial_map_bytes,
      .replacement = host.replacement()};
  options.set_owner = owner_keeper(options.data_folder);
  Revision first;
  if (host.is_used()) {
    options.choose_cluster = [&](const std::string& db) -> Result<cluster::Bootstrap> {
      TRY_ASSIGN(const restore::DbState backup, restore::read_db_state(world.files, db));
      first = restore::bumped(backup.revision, flags.revision_bump);
      if (const std::string bump = host.needed_bump(first, backup.revision); !bump.empty())
        return fail(host.lowering_error(first, {"--bump-revision", bump, "--mark-compacted"}));
      TRY_ASSIGN(const MemberList members, host.choose_members(backup, false));
      return cluster = cluster::bootstrap(members, flags.token, flags.name);
    };
  }
  const Status restored =
      restore::restore(world.files, *cluster, options, world.log, world.progress);
  if (!restored) return failure(restored.error());
  host.take_old_ticket();
  Report report(settings);
  host.report({options.data_folder}, report);
  if (!host.is_used()) return {};
  report_new_cluster(*cluster, first, report);
  report.finish();
  return {};
}

Outcome run_defrag(const Settings& settings, const World& world) {
  const std::string& folder = settings.data_folder;
  const Status done = [&]() -> Status {
    TRY(world.files.file_size(datadir::Paths(folder).db));
    TRY_ASSIGN(const bolt::OnMismatch on_mismatch, on_mismatch_of(settings, world));
    return defragment(world.files, folder, settings.lock_timeout, world.log, world.progress,
                      on_mismatch);
  }();
  if (done) return {};
  return cli::failed(cli::kExitError, "Failed to defragment etcd data[" + folder + "] (" +
                                          text_of(done.error()) + ")");
}

Outcome run_migrate(const Settings& settings, const World& world) {
  const auto target = parse_target_version(settings.target_version);
  if (!target) return cli::bad_arguments(text_of(target.error()));
  const Status done = [&]() -> Status {
    TRY(world.files.file_size(datadir::Paths(settings.data_folder).db));
    return migrate(world.files,
                   {.data_folder = settings.data_folder,
                    .target = *target,
                    .force = settings.force,
                    .lock_timeout = settings.lock_timeout},
                   world.log, world.progress);
  }();
  return done ? Outcome() : failure(done.error());
}

Outcome show_version() {
  const std::string version = cluster::to_string(cluster::kServerVersion);
  cli::print_line("etcdutl version: " + version);
  cli::print_line("API version: " + version.substr(0, version.rfind('.')));
  cli::print_product_version();
  return {};
}

Command restore_command(Settings& settings, const World& world) {
  Settings::Restore& flags = settings.restore;
  return {
      .use = "restore <filename> --data-dir {output dir} [options]",
      .counts_arguments = true,
      .summary = "Makes a member's data directory from a snapshot",
      .description = kSnapshotRestoreHelp,
      .flags = {{.name = "data-dir",
                 .value = &settings.data_folder,
                 .help = "the data directory to make; it must be empty or missing"},
                {.name = "wal-dir",
                 .value = &flags.wal_folder,
                 .help = "directory for the WAL, if it should not be in the data directory"},
                {.name = "initial-cluster",
                 .value = &flags.initial_cluster,
                 .help = "all members of the new cluster, as NAME=PEER-URL,...",
                 .was_given = &settings.host.has_initial_cluster},
                {.name = "initial-cluster-token",
                 .value = &flags.token,
                 .help = "token that distinguishes this cluster from others; must be the same on "
                         "all members",
                 .was_given = &settings.host.has_token},
                {.name = "initial-advertise-peer-urls",
                 .value = &flags.peer_urls,
                 .help = "this member's peer URLs, as in --initial-cluster",
                 .was_given = &settings.host.has_peer_urls},
                {.name = "name",
                 .value = &flags.name,
                 .help = "this member's name in --initial-cluster",
                 .was_given = &settings.host.has_name},
                {.name = "skip-hash-check",
                 .value = &flags.skip_hash_check,
                 .help =
                     "accept a file without a checksum, such as the database of a data directory"},
                {.name = "initial-memory-map-size",
                 .value = &flags.initial_map_bytes,
                 .help = "has no effect; Go's etcdutl needs it"},
                {.name = "bump-revision",
                 .value = &flags.revision_bump,
                 .help = "raise the revision by this much, so that clients notice the restore"},
                {.name = "mark-compacted",
                 .value = &flags.mark_compacted,
                 .help = "mark older revisions as compacted; required with --bump-revision"},
                checksums_flag(settings),
                settings_from_flag(settings)},
      .run = [&](const Arguments& arguments) { return run_restore(arguments, settings, world); }};
}

Command snapshot_command(Settings& settings, const World& world) {
  return {.use = "snapshot <subcommand>",
          .summary = "Restores snapshots and describes them",
          .commands = {
              restore_command(settings, world),
              {.use = "status <filename>",
               .counts_arguments = true,
               .summary = "Prints hash, revision, number of keys, size and version of a snapshot",
               .description = kSnapshotStatusHelp,
               .flags = {checksums_flag(settings)},
               .run = [&](const Arguments& arguments) {
                 return show_status(arguments, settings, world);
               }}}};
}

Command hashkv_command(Settings& settings, const World& world) {
  return {.use = "hashkv <filename>",
          .counts_arguments = true,
          .summary = "Prints a hash of all keys and their history in a database or snapshot",
          .flags = {{.name = "rev",
                     .value = &settings.hash_revision,
                     .help = "hash the state of this revision; 0: the latest"},
                    checksums_flag(settings)},
          .run = [&](const Arguments& arguments) { return show_hash(arguments, settings, world); }};
}

Command defrag_command(Settings& settings, const World& world) {
  return {.use = "defrag",
          .summary = "Releases unused space in a stopped member's database",
          .flags = {{.name = "data-dir",
                     .value = &settings.data_folder,
                     .help = "data directory of the stopped member",
                     .is_required = true},
                    checksums_flag(settings)},
          .run = [&](const Arguments&) { return run_defrag(settings, world); }};
}

Command migrate_command(Settings& settings, const World& world) {
  return {.use = "migrate",
          .summary = "Prepares the files of a stopped member for another version of etcd",
          .flags = {{.name = "data-dir",
                     .value = &settings.data_folder,
                     .help = "data directory of the stopped member",
                     .is_required = true},
                    {.name = "target-version",
                     .value = &settings.target_version,
                     .help = "the version as X.Y, from 3.5 on",
                     .is_required = true},
                    {.name = "force",
                     .value = &settings.force,
                     .help = "set the version even if the files cannot be migrated to it"}},
          .run = [&](const Arguments&) { return run_migrate(settings, world); }};
}

}  // namespace

cli::Program program(Settings& settings, const World& world) {
  Command root{
      .use = "etcdutl",
      .summary = "Works on the files of stopped members and on snapshots.",
      .flags = {
          {.name = "timeout",
           .value = &settings.lock_timeout,
           .help = "how long to wait for a database that another process has locked; 0: no limit"},
          {.name = "write-out",
           .value = &settings.format,
           .help = "format of the output: fields, json, protobuf, simple or table",
           .letter = 'w',
           .choices = cli::kFormats}}};
  root.commands = {defrag_command(settings, world),
                   snapshot_command(settings, world),
                   hashkv_command(settings, world),
                   {.use = "version",
                    .summary = "Prints the version of etcdutl",
                    .run = [](const Arguments&) { return show_version(); }},
                   cli::completion_command("etcdutl"),
                   migrate_command(settings, world),
                   archive_command(settings, world),
                   cert_command(settings, world),
                   check_command(settings, world),
                   export_command(settings, world),
                   init_command(world),
                   preflight_command(settings, world),
                   put_back_command(settings, world),
                   recover_command(settings, world),
                   rejoin_command(settings, world),
                   space_command(settings, world)};
  return {.root = std::move(root), .describes_commands = false};
}

}  // namespace etcd::utl
