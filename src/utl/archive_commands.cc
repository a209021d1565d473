#include "utl/archive_commands.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "archive/follower.h"
#include "archive/target.h"
#include "archive/time_stamp.h"
#include "base/typed_time.h"
#include "cli/output.h"
#include "cluster/member.h"
#include "restore/archive_restore.h"
#include "utl/archive_check.h"
#include "utl/archive_follow.h"
#include "utl/archive_listing.h"
#include "utl/archive_removal.h"
#include "utl/file_owner.h"
#include "utl/opened_archive.h"
#include "utl/past_commands.h"
#include "utl/printing.h"
#include "utl/restore_host.h"

namespace etcd::utl {

namespace {

using cli::Arguments;
using cli::Command;
using cli::Outcome;

tl::unexpected<cli::Failure> archive_failure(const Error& error) {
  return cli::failed(cli::kExitError, text_of(error));
}

Result<restore::ArchiveRestoreOptions> restore_options(const Settings& settings) {
  const Settings::Archive& flags = settings.archive;
  if (!flags.copy.empty() && (flags.name.empty() || flags.to != "newest"))
    return fail(Errc::kInvalid, "--copy restores the newest state of the member --name");
  if (!settings.restore.wal_folder.empty() && flags.name.empty())
    return fail(Errc::kInvalid, "--wal-dir is that of one member, so it needs --name");
  TRY_ASSIGN(auto members, cluster::parse_initial_cluster(flags.initial_cluster));
  TRY(cluster::check_initial_cluster(members,
                                     flags.name.empty() ? members.front().name : flags.name));
  return restore::ArchiveRestoreOptions{.members = std::move(members),
                                        .name = flags.name,
                                        .data_folder = settings.data_folder,
                                        .wal_folder = settings.restore.wal_folder};
}

std::string describe_restored(const restore::ArchiveRestored& restored) {
  std::string text = "Restored revision " + std::to_string(restored.state.revision.value) +
                     " of cluster " + cluster::to_hex(restored.source.history->cluster) +
                     ", as it was at " + archive::time_text(restored.state.time_ms) + ".\n" +
                     "The new cluster begins at revision " +
                     std::to_string(restored.new_revision.value) + ".\n";
  for (const std::string& folder : restored.data_folders)
    text += "Start a member with --data-dir " + folder + "\n";
  return text;
}

// A member that runs writes to the archive, so that "newest" is another state from then on. And
// "15m ago" is another time on each host.
void print_advice_for_other_hosts(const restore::ArchiveRestoreOptions& options,
                                  const std::string& to) {
  if (options.name.empty() || options.members.size() == 1) return;
  cli::print_line("Restore all other members before you start the first.");
  if (options.target.time_ms && base::parse_ago(to))
    cli::print_line("On the other hosts use --to " + archive::time_text(*options.target.time_ms));
}

Outcome run_archive_restore(const Arguments& arguments, const Settings& given, const World& world) {
  const bool has_settings = !given.host.settings_from.empty();
  if (!has_settings && given.data_folder.empty()) {
    return cli::failed(cli::kExitError,
                       "required flag(s) \"data-dir\" not set; or use --settings-from");
  }
  if (arguments.count() > 1 || (arguments.count() == 0 && !has_settings))
    return cli::bad_arguments("archive restore requires exactly one argument");
  RestoreHost host(given, world);
  const auto place = host.prepare_archive(arguments.count() == 1 ? arguments[0] : "");
  if (!place) return archive_failure(place.error());
  const Settings& settings = host.settings();
  auto options = restore_options(settings);
  if (!options) return archive_failure(options.error());
  options->replacement = host.replacement();
  options->set_owner = owner_keeper(options->data_folder);
  const auto archive = OpenedArchive::open_at(*place, settings.archive.to, settings, world);
  if (!archive) return archive_failure(archive.error());
  options->catalog = archive->catalog();
  options->target = archive->target();
  archive::Follower follower(archive->store(), world.files, settings.archive.copy);
  if (!settings.archive.copy.empty()) {
    if (const Status locked = lock_copy(follower, world); !locked)
      return archive_failure(locked.error());
    options->follower = &follower;
  }
  const auto restored =
      restore::restore_archive(archive->store(), world.files, *options, world.log, world.progress);
  if (!restored) return archive_failure(restored.error());
  warn_of_shortfall(restored->source);
  cli::print(describe_restored(*restored));
  host.report(restored->data_folders);
  print_advice_for_other_hosts(*options, settings.archive.to);
  return {};
}

Command restore_archive_command(Settings& settings, const World& world) {
  Settings::Archive& flags = settings.archive;
  return {
      .use = "restore {--settings-from SOURCE | <archive> --data-dir DIR} [options]",
      .summary = "Restores the members of a new cluster, as of any second",
      .flags = {{.name = "data-dir",
                 .value = &settings.data_folder,
                 .help = "The new member's data directory; without --name, the directory for those "
                         "of all members"},
                {.name = "wal-dir",
                 .value = &settings.restore.wal_folder,
                 .help = "The directory for the WAL, if it should not be in the data directory"},
                settings_from_flag(settings),
                {.name = "to",
                 .value = &flags.to,
                 .help = "Which state: newest, a time like 2027-01-31T10:14:59Z or '15m ago', "
                         "or a revision"},
                {.name = "name",
                 .value = &flags.name,
                 .help = "Restore only the member of this name",
                 .was_given = &settings.host.has_name},
                {.name = "copy",
                 .value = &flags.copy,
                 .help = "Use up the copy that etcdutl archive follow keeps in this directory"},
                {.name = "initial-cluster",
                 .value = &flags.initial_cluster,
                 .help = "The members of the new cluster: name=URL,name=URL",
                 .was_given = &settings.host.has_initial_cluster}},
      .run = [&](const Arguments& arguments) {
        return run_archive_restore(arguments, settings, world);
      }};
}

}  // namespace

Command archive_command(Settings& settings, const World& world) {
  Command command{
      .use = "archive <subcommand>",
      .summary = "Works on the archive that --archive-to of a server has filled",
      .flags = {{.name = "key-file",
                 .value = &settings.archive.key_file,
                 .help = "The --archive-key-file of the servers, if the archive is encrypted; "
                         "the default is ETCD_ARCHIVE_KEY_FILE",
                 .was_given = &settings.archive.has_key_file},
                {.name = "cluster",
                 .value = &settings.archive.cluster,
                 .help = "Which cluster, if several have written to the archive"},
                {.name = "history",
                 .value = &settings.archive.history,
                 .help = "Which history, if the archive has several"},
                {.name = "accept-less",
                 .value = &settings.archive.accepts_less,
                 .help = "If the archive lacks the wanted state, take the last one before it"},
                {.name = "writer",
                 .value = &settings.archive.writer,
                 .help = "Which of two machines to follow that have written one revision, in "
                         "an archive of version 1"}},
      .commands = {list_command(settings, world), restore_archive_command(settings, world),
                   check_command(settings, world), follow_command(settings, world),
                   remove_history_command(settings, world)}};
  std::ranges::move(past_commands(settings, world), std::back_inserter(command.commands));
  return command;
}

}  // namespace etcd::utl
