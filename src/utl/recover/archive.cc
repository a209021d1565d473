#include "utl/recover/archive.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "apply/state_machine.h"
#include "archive/fetched_log.h"
#include "archive/member_db.h"
#include "archive/past.h"
#include "base/url.h"
#include "bolt/check.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/paths.h"
#include "mvcc/key_value.h"
#include "node/containment.h"
#include "restore/known_revisions.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

constexpr std::size_t kMaxListedChanges = 50;
// A writer stores a file twice a second while anything changes.
constexpr std::chrono::milliseconds kArchiveGrowthWait{1500};

// The survivor may hold the archive's last entry without knowing that it is committed.
Result<bool> has_later_writes(archive::Store& store, const archive::History& history,
                              const policy::Survivors& survivors, const wal::LogContents& log) {
  const LogIndex end = archive::end_of(history).index;
  if (end <= survivors.applied) return false;
  const auto files = archive::last_files_with_changes(history, 0);
  if (end > log.last_index() || files.empty() || files.front()->to != end) return true;
  TRY_ASSIGN(const archive::FetchedLog file, archive::fetch_log(store, *files.front()));
  return !file.last || log.term_at(end) != file.last->term;
}

Status print_later_changes(archive::Store& store, const archive::History& history, Revision after) {
  std::size_t count = 0;
  std::int64_t unlogged = archive::end_of(history).revision.value - after.value;
  Revision last = after;
  const auto print = [&](const mvcc::Change& change, const archive::Moment&) -> Status {
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
    if (std::exchange(last, change.id.revision.main) != change.id.revision.main) --unlogged;
    if (++count > kMaxListedChanges) return {};
    cli::print_line("  " + std::to_string(change.id.revision.main.value) +
                    (change.id.tombstone ? "  delete  " : "  put     ") + cli::listed_name(kv.key));
    return {};
  };
  TRY(archive::past_changes(store, history, {.after = {.revision = after}}, {.change = print}));
  if (count > kMaxListedChanges) {
    cli::print_line("  and " + std::to_string(count - kMaxListedChanges) + " more, which " +
                    "`etcdutl archive log --from " + std::to_string(after.value) + "` lists");
  }
  if (unlogged > 0) {
    cli::print_line("  It also has revisions that are only in a base, and cannot be listed.");
  } else if (count == 0) {
    cli::print_line("  Its log has no later keys; users or leases may have changed.");
  }
  return {};
}

// With --settings-from, a restore keeps the old member aside and the owner of its files.
std::string restore_command_line(const ArchivedSurvivor& member, const std::string& history) {
  const policy::Survivors& survivors = member.survivors;
  const policy::ServerPaths& paths = survivors.paths;
  const cluster::Member& self = survivors.own()->member;
  std::string line =
      "etcdutl archive restore " + shell_word(paths.archive) +
      " --settings-from environment --cluster " + cluster::to_hex(survivors.cluster) +
      " --history " + history + " --data-dir " + shell_word(member.data_folder) + " --name " +
      shell_word(self.name) + " --initial-cluster " +
      shell_word(cluster::to_string({{self.name, self.peer_urls}})) +
      " --initial-advertise-peer-urls " + shell_word(base::join(self.peer_urls, ","));
  if (!paths.wal_folder.empty()) line += " --wal-dir " + shell_word(paths.wal_folder);
  if (member.has_key_flag || !paths.archive_key_file.empty())
    line += " --key-file " + shell_word(paths.archive_key_file);
  return line;
}

archive::Listing listing_after(const policy::Survivors& survivors) {
  return {.prefix = archive::cluster_folder(survivors.cluster),
          .first = {.revision = survivors.revision}};
}

ArchiveCall call_for(const ArchivedSurvivor& member) {
  ArchiveCall call{.world = member.world, .place = member.survivors.paths.archive};
  call.settings.archive.key_file = member.survivors.paths.archive_key_file;
  call.settings.archive.has_key_file = member.has_key_flag;
  return call;
}

archive::WriterList writers_known_to(const ArchivedSurvivor& member) {
  return archive::load_writer_list(member.world.files, datadir::Paths(member.data_folder).member);
}

Result<bool> is_growing(const OpenedArchive& archive, const policy::Survivors& survivors) {
  std::this_thread::sleep_for(kArchiveGrowthWait);
  TRY_ASSIGN(const auto later, archive::list_chains(archive.store(), listing_after(survivors)));
  return archive::chain_ends(later) != archive::chain_ends(archive.catalog());
}

// Members can differ at the same log position without being fenced.
Result<node::Containment> compare_with_own_db(const ArchivedSurvivor& member,
                                              const std::string& path) {
  base::FileSystem& files = member.world.files;
  TRY_ASSIGN(const bolt::CheckReport report, bolt::check_file(files, path));
  if (!report.faults.empty()) return fail(Errc::kCorrupt, report.faults.front());
  TRY_ASSIGN(const bolt::ReadTx archived_db, bolt::read_file(files, path));
  TRY_ASSIGN(const auto archived, apply::StateMachine::open(archived_db, {}));
  node::Containment found = node::Containment::kUnknown;
  const auto compare = [&](const bolt::ReadTx& own_db) -> Status {
    const auto own = apply::StateMachine::open(own_db, {});
    if (!own && own.error().code != Errc::kCorrupt) return fail(own.error());
    found = own ? node::compare_histories((*own)->store().state(), archived->store().state())
                : node::Containment::kUnknown;
    return {};
  };
  TRY(bolt::read_file_in_use(files, datadir::Paths(member.data_folder).db, compare));
  return found;
}

}  // namespace

Result<std::optional<LaterWrites>> look_for_later_writes(const ArchivedSurvivor& member) {
  const policy::Survivors& survivors = member.survivors;
  const ArchiveCall call = call_for(member);
  TRY_ASSIGN(const OpenedArchive archive,
             OpenedArchive::open(call, listing_after(member.survivors)));
  TRY_ASSIGN(const std::vector<archive::HistoryPtr> histories, archive.histories());
  if (histories.empty()) return fail(Errc::kNotExist, "it has no data from this cluster");
  const std::vector<archive::KnownWriter> known = writers_known_to(member).writers;
  std::optional<LaterWrites> later;
  for (const archive::HistoryPtr& history : histories) {
    TRY_ASSIGN(const bool is_later,
               has_later_writes(archive.store(), *history, survivors, member.log));
    if (!is_later) continue;
    const archive::Reach end = archive::end_of(*history);
    cli::print_line("In the archive, " + describe_history(*history, histories) +
                    " reaches further, to " + archive::describe_state(end) + ":");
    // After a change of the key, no single key opens all of these files. The database is built
    // from the newest files alone.
    const Status listed = print_later_changes(archive.store(), *history, survivors.revision);
    if (!listed && !member.has_key_flag) return fail(listed.error());
    if (!listed)
      cli::print_line("  Not all keys can be listed: " + cli::printable(describe(listed.error())));
    const bool is_own =
        histories.size() == 1 &&
        std::ranges::count(known, archive::writer_of(history->id), &archive::KnownWriter::id) > 0;
    const std::string id = archive::id_among(*history, histories);
    later = {.index = end.index,
             .revision = end.revision,
             .is_own = is_own,
             .restore_commands = later.value_or(LaterWrites()).restore_commands + "\n  " +
                                 restore_command_line(member, id)};
  }
  if (later) {
    TRY_ASSIGN(later->is_growing, is_growing(archive, survivors));
  }
  return later;
}

Result<Revision> read_highest_revision(const ArchivedSurvivor& member) {
  const ArchiveCall call = call_for(member);
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(call, {}));
  return restore::highest_archived_revision(archive.catalog());
}

std::vector<archive::WriterId> trusted_writers(const ArchivedSurvivor& member) {
  const archive::WriterList list = writers_known_to(member);
  const bool is_current = list.term == member.survivors.own()->term;
  std::vector<archive::WriterId> ids;
  for (const archive::KnownWriter& writer : list.writers) {
    if (writer.is_live ? is_current : writer.index >= member.survivors.applied)
      ids.push_back(writer.id);
  }
  return ids;
}

Result<datadir::Containment> fetch_archived_db(const ArchivedSurvivor& member,
                                               const LaterWrites& later, const std::string& path) {
  const ArchiveCall call = call_for(member);
  TRY_ASSIGN(const OpenedArchive archive,
             OpenedArchive::open(call, listing_after(member.survivors)));
  const auto check_is_end = [&](LogIndex index, Term term) -> Status {
    if (term < member.log.term_at(member.survivors.applied))
      return fail(Errc::kNotExist, "this member's history has diverged from the archive's");
    if (index == later.index) return {};
    return fail(Errc::kNotExist,
                "the archive's log is damaged, has grown, or was written by an older release");
  };
  base::FileSystem& files = member.world.files;
  TRY(archive::rebuild_for_member(archive.store(), files,
                                  {.cluster = member.survivors.cluster,
                                   .writers = writers_known_to(member),
                                   .last = archive::kMaxIndex,
                                   .check_continues = check_is_end,
                                   .progress = member.world.progress},
                                  path));
  return compare_with_own_db(member, path);
}

}  // namespace etcd::utl
