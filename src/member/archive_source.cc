#include "member/archive_source.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "archive/listing.h"
#include "archive/member_db.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "base/url.h"
#include "datadir/contents.h"
#include "datadir/stored_state.h"
#include "member/archive_mount.h"
#include "member/room_options.h"
#include "member/startup.h"
#include "node/containment.h"
#include "policy/repair/log_replay.h"
#include "restore/archive_restore.h"
#include "s3/open_archive.h"

namespace etcd::member {

namespace {

// A writer stores a file in each interval in which something has changed.
constexpr std::chrono::seconds kMinArchiveQuietTime{3};
constexpr std::chrono::seconds kMaxArchiveQuietTime{60};

// An idle cluster stores no changes, so a quiet archive does not show that other members are gone.
Result<restore::MemberList> only_member(base::FileSystem& files, const std::string& db,
                                        const cluster::InitialMember& self) {
  TRY_ASSIGN(const restore::DbState state, restore::read_db_state(files, db));
  const restore::MemberList members = state.started_voters();
  if (state.members.size() == 1 && members.size() == 1 && members.front().name == self.name)
    return restore::MemberList{self};
  return fail(Errc::kInvalid, "the archive belongs to a cluster with the members " +
                                  cluster::to_string(members) + ", not to this member alone");
}

// The WAL's disk may only be late, and then the member has lost nothing.
Status check_db_is_not_newer(const Config& config, base::FileSystem& files,
                             const archive::Goal& archived) {
  const std::string path = paths_of(config).db;
  const auto own = node::SoundDb::open(files, path, {});
  if (!own) {
    const Errc code = own.error().code;
    return code == Errc::kNotExist || code == Errc::kCorrupt ? Status() : fail(own.error());
  }
  const Revision revision = own->machine->store().revision();
  const bool is_newer = revision > archived.revision || own->machine->applied() > archived.index;
  const auto containment = is_newer ? node::Containment::kRefuted : node::Containment::kUnknown;
  if (datadir::judge_replacement(datadir::Cause::kRestore, containment)) return {};
  return fail(Errc::kInvalid, "the database is sound and newer than the archive, at revision " +
                                  std::to_string(revision.value) +
                                  "; if the WAL is lost for good, run 'etcdutl " +
                                  "snapshot restore --skip-hash-check' with a copy of " + path);
}

Status restore_only_member(const Config& config, base::FileSystem& files,
                           const base::DirectoryLock& lock, archive::Store& store,
                           std::vector<archive::Chain> catalog, base::Logger& log) {
  // A choice among histories, or a lesser state, is the operator's.
  TRY_ASSIGN(const archive::Source source, archive::find_target(store, catalog, {}));
  const auto wal = wal::read_contents(files, paths_of(config).wal);
  if (wal && wal->metadata.cluster != source.history->cluster)
    return fail(Errc::kInvalid, "the archive and the WAL belong to different clusters");
  TRY(check_db_is_not_newer(config, files, source.goal));
  const cluster::InitialMember self{config.member.name,
                                    base::to_strings(config.cluster.initial_advertise_peer_urls)};
  std::vector<std::string> kept;
  const restore::Replacement replacement{
      .label = std::string(datadir::kRepairLabel),
      .on_kept = [&](const datadir::Kept& one) { kept.push_back(one.aside); },
      .lock = &lock};
  const auto choose_members = [&](const std::string& db) { return only_member(files, db, self); };
  TRY_ASSIGN(const restore::ArchiveRestored restored,
             restore::restore_archive(store, files,
                                      {.catalog = std::move(catalog),
                                       .source = source,
                                       .name = self.name,
                                       .data_folder = config.member.data_dir,
                                       .wal_folder = config.member.wal_dir,
                                       .replacement = &replacement,
                                       .choose_members = choose_members},
                                      log, [](auto, auto) { return Status(); }));
  log.warn("restored the member from the archive; later writes are lost",
           {{"restored-revision", restored.state.revision},
            {"new-revision", restored.new_revision},
            {"kept-files", kept}});
  return {};
}

}  // namespace

Result<std::unique_ptr<archive::Store>> open_source_archive(const Config& config,
                                                            base::FileSystem& files,
                                                            base::Logger& log) {
  if (config.archive.to.empty()) return fail(Errc::kNotExist, "there is no --archive-to");
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  return s3::open_archive_to_read({.target = config.archive.to,
                                   .key_file = config.archive.key_file,
                                   .mount = guard_archive_mount(config, files)},
                                  {.environment = {.variable = variable, .files = files},
                                   .clock = base::system_clock(),
                                   .logger = log});
}

Result<std::vector<archive::Chain>> list_quiet_archive(archive::Store& store, Duration interval) {
  TRY_ASSIGN(const auto before, archive::list_chains(store, {}));
  if (before.empty()) return fail(Errc::kNotExist, "the archive is empty");
  std::this_thread::sleep_for(
      std::clamp<Duration>(2 * interval, kMinArchiveQuietTime, kMaxArchiveQuietTime));
  TRY_ASSIGN(auto after, archive::list_chains(store, {}));
  if (archive::chain_ends(before) == archive::chain_ends(after)) return after;
  return fail(Errc::kInvalid, "the archive is still growing, so its cluster runs elsewhere");
}

Result<LogIndex> write_db_from_archive(const Config& config, base::FileSystem& files,
                                       const std::string& path, std::mutex& wal_mutex,
                                       base::Logger& log) {
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  base::Metrics unused_metrics;
  TRY_ASSIGN(const node::NodeOptions options, node_options(config, unused_metrics));
  const auto read_wal = [&](LogIndex from) {
    const std::lock_guard lock(wal_mutex);
    return datadir::read_wal_from(files, paths_of(config).wal, from);
  };
  TRY_ASSIGN(wal::LogContents wal, read_wal(archive::kMaxIndex));
  const auto check_continues = [&](LogIndex index, Term term) -> Status {
    if (index < wal.begin.index) {
      TRY_ASSIGN(wal, read_wal(index));
    }
    if (datadir::check_position(wal, {index, term, {}}).value_or(false)) return {};
    return fail(Errc::kNotExist,
                "the WAL lacks the archive's last entry, " + std::to_string(index.value));
  };
  TRY_ASSIGN(const LogIndex archived,
             archive::rebuild_for_member(
                 *store, files,
                 {.cluster = wal.metadata.cluster,
                  .writers = archive::load_writer_list(files, paths_of(config).member),
                  .last = wal.last_index(),
                  .check_continues = check_continues},
                 path));
  const Result<LogIndex> index = policy::roll_forward(files, path, wal, options.start);
  if (!index) {
    (void)files.remove(path);
    return index;
  }
  log.info("rebuilt the database from the archive",
           {{"archived-index", archived}, {"last-wal-entry-index", wal.last_index()}});
  return index;
}

Status restore_member_from_archive(const Config& config, base::FileSystem& files,
                                   const base::DirectoryLock& lock, base::Logger& log) {
  const auto store = open_source_archive(config, files, log);
  if (!store) return fail(Errc::kInvalid, describe(store.error()));
  TRY_ASSIGN(auto catalog, list_quiet_archive(**store, config.archive.interval));
  Status restored = restore_only_member(config, files, lock, **store, std::move(catalog), log);
  // A missing object must not pass for an empty archive, beside which a new cluster may begin.
  if (!restored && restored.error().code == Errc::kNotExist) restored.error().code = Errc::kInvalid;
  return restored;
}

}  // namespace etcd::member
