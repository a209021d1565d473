#include "utl/recover/rejoin_command.h"

#include <algorithm>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/data_files.h"
#include "base/volume.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/contents.h"
#include "datadir/kept_files.h"
#include "datadir/paths.h"
#include "policy/quorum/recovery_files.h"
#include "policy/repair/consent.h"
#include "utl/file_owner.h"
#include "utl/printing.h"
#include "utl/recover/own_writes.h"
#include "utl/service/server_settings.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kRejoinDescription =
    R"(Replaces a fenced, removed or stopped member's data with the cluster's data. Run it on the
member's host.

Without --yes, this is a dry run, which lists the keys that differ between the member and the
cluster. With --yes, the member joins the cluster with a new ID, and keeps its old files in
member/damaged. --cancel withdraws that request while the server is stopped.

Examples:
  etcdutl rejoin --settings-from etcd.service
  etcdutl rejoin --settings-from etcd.service --yes
  etcdutl rejoin /var/lib/etcd --cancel

See docs/emergencies/recover.md#choose-a-history.)";

struct RejoinFlags {
  bool yes = false;
  bool cancels = false;
  ClusterAccess access;
};

Status check_has_member(const datadir::Paths& paths, base::FileSystem& files) {
  const auto names = files.list(paths.snap);
  if (names) return {};
  return fail(Errc::kInvalid,
              "cannot read a member's data in " + paths.data + ": " + describe(names.error()));
}

void print_fence(const policy::RepairNote& note) {
  if (note.has_fence())
    cli::print_line("This member is fenced: " + cli::printable(note.pending->fault.detail) + ".");
}

// A member that serves would acknowledge more writes, and lose them at some later restart.
Status check_may_consent(const datadir::Paths& paths, const World& world) {
  TRY_ASSIGN(const policy::RepairNote note, policy::read_note(world.files, paths.data));
  print_fence(note);
  if (note.has_fence() || note.has_consent()) return {};
  const auto db = bolt::read_file(world.files, paths.db);
  if (db || db.error().code != Errc::kLocked) return {};
  return fail(Errc::kInvalid, "refused: the server runs and is not fenced; stop it first");
}

void print_own_writes(const Result<OwnWrites>& found) {
  if (!found) {
    return cli::print_line("Warning: the keys were NOT compared with the cluster's: " +
                           cli::printable(describe(found.error())));
  }
  for (const OwnWrites::Key& key : found->keys) {
    cli::print_line((key.exists_in_cluster ? "differs    " : "only here  ") +
                    std::to_string(key.revision.value) + "  " + cli::listed_name(key.name));
  }
  const auto count = [&](bool exists) {
    return std::to_string(
        std::ranges::count(found->keys, exists, &OwnWrites::Key::exists_in_cluster));
  };
  cli::print_line("This member is at revision " + std::to_string(found->own_revision.value) +
                  ", and the cluster of " + cli::printable(found->endpoint) + " at revision " +
                  std::to_string(found->cluster_revision.value) + ".");
  cli::print_line("Keys only on this member: " + count(false) +
                  ", with another value: " + count(true) +
                  ", only in the cluster: " + std::to_string(found->only_in_cluster) + ".");
  cli::print_line(
      "Only this member's latest values were compared. The cluster's writes may have overwritten "
      "others; see docs/emergencies/recover.md#overwritten-values.");
  if (found->compacted > 0) {
    cli::print_line(
        "The cluster has compacted the revisions of " + std::to_string(found->compacted) +
        " listed keys. It may have had these writes, and changed or deleted the keys since.");
  }
  if (!found->wal_failure.empty()) {
    cli::print_line("Warning: the last writes were NOT compared, because the WAL cannot be used (" +
                    cli::printable(found->wal_failure) +
                    "). If it is elsewhere, give --settings-from.");
  }
}

// A WAL that is not found may be on another disk. The server checks the space again.
Status check_space(const datadir::Paths& paths, base::FileSystem& files) {
  if (!files.exists(paths.wal)) return {};
  const Status fits =
      datadir::KeptFiles(files, paths).check_space_for_new_member(base::free_bytes_in);
  return fits ? fits : fail(Errc::kInvalid, "refused: " + fits.error().detail);
}

// A running server may have read the request already.
Status cancel_rejoin(const datadir::Paths& paths, base::FileSystem& files) {
  const auto lock = datadir::lock(files, paths);
  if (!lock && lock.error().code != Errc::kLocked) return fail(lock.error());
  if (!lock || datadir::is_db_locked(files, paths))
    return fail(Errc::kInvalid, "refused: the server runs; stop it first");
  TRY_ASSIGN(const policy::Cancellation canceled,
             policy::cancel_consent(files, paths, owner_keeper(paths.member)));
  cli::print_line("The rejoin is canceled. This member keeps its data.");
  print_fence(canceled.note);
  if (!canceled.has_begun) return {};
  cli::print_line(
      "Warning: the server had begun to rejoin. The cluster may have removed this member, or added "
      "a learner in its place; check 'etcdctl member list'.");
  return {};
}

Status rejoin(const datadir::Paths& paths, RejoinFlags& flags, const World& world) {
  TRY(check_has_member(paths, world.files));
  if (flags.cancels) return cancel_rejoin(paths, world.files);
  TRY(check_may_consent(paths, world));
  if (!flags.yes) print_own_writes(find_own_writes(world.files, paths, flags.access));
  TRY(check_space(paths, world.files));
  cli::print_line(
      "The member will join the cluster with a new ID, and get the cluster's data. The cluster "
      "will lack the writes that only this member has. The old files will be kept in " +
      cli::printable(base::join_path(paths.member, data_files::kKeptSets)) +
      ", where 'etcdutl put-back --from' can read them.");
  if (!flags.yes) {
    cli::print_line("Nothing was changed. With --yes, this member gives up its data.");
    return {};
  }
  TRY(policy::give_consent(world.files, paths.data, policy::unix_seconds(base::system_clock()),
                           owner_keeper(paths.member)));
  cli::print_line(
      "The consent is written. A fenced server acts within seconds, as does a removed one that "
      "idles. Any other acts at its next start.");
  return {};
}

// The default endpoint of etcdctl would lead to this member, or to another cluster on its host.
Result<datadir::Paths> locate_member(std::string folder, const std::string& source,
                                     base::FileSystem& files, ClusterAccess& access) {
  access.defaults.endpoints.clear();
  if (source.empty()) {
    const auto survey = policy::RecoveryFiles(files, folder).read_survivors();
    return datadir::Paths(folder, survey ? survey->paths.wal_folder : "");
  }
  TRY_ASSIGN(const ServerSettings server, read_own_server_settings(source, files));
  note_found_member(server);
  TRY(complete_path(folder, server.data_folder, "the data directory as an argument"));
  access.use_defaults_of(server);
  access.defaults.endpoints.clear();
  return datadir::Paths(folder, server.wal_folder.value_or(""));
}

}  // namespace

cli::Command rejoin_command(Settings& settings, const World& world) {
  const auto flags = std::make_shared<RejoinFlags>();
  std::vector<cli::Flag> table = reach::table_of(flags->access.flags);
  table.push_back({.name = "yes",
                   .value = &flags->yes,
                   .help = "Request the rejoin. Without this flag, the command is a dry run"});
  table.push_back({.name = "cancel",
                   .value = &flags->cancels,
                   .help = "Cancel a requested rejoin. A member that was fenced stays fenced"});
  table.push_back(
      {.name = "settings-from", .value = &settings.host.settings_from, .help = kSettingsSources});
  return {.use = "rejoin <data directory> [options]",
          .summary = "Replaces a member's data with the cluster's data, and keeps the old files",
          .description = kRejoinDescription,
          .flags = std::move(table),
          .run = [flags, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            const std::string& source = settings.host.settings_from;
            if (words.count() > 1 || (words.count() == 0 && source.empty()))
              return cli::bad_arguments("rejoin requires one data directory");
            if (flags->yes && flags->cancels)
              return cli::bad_arguments("give either --yes or --cancel");
            if (settings.format != "simple")
              return cli::bad_arguments("rejoin has no output format " + settings.format);
            const auto paths = locate_member(words.count() == 1 ? words[0] : "", source,
                                             world.files, flags->access);
            return outcome_of(paths ? rejoin(*paths, *flags, world) : fail(paths.error()));
          }};
}

}  // namespace etcd::utl
