#include "member/lifecycle/first_data.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/listing.h"
#include "archive/restore_mark.h"
#include "archive/succession.h"
#include "base/url.h"
#include "member/archive_source.h"
#include "member/lifecycle/restore_request.h"
#include "member/startup.h"
#include "mvcc/newest_revision.h"
#include "mvcc/revision_bump.h"
#include "restore/archive_restore.h"
#include "restore/known_revisions.h"

namespace etcd::member {

namespace {

// This applies if the snapshot cannot be read in advance, and its revision is ahead of the clock.
constexpr std::uint64_t kMinRevisionBump = 1'000'000'000;

cluster::InitialMember advertised_member(const Config& config) {
  return {config.member.name, base::to_strings(config.cluster.initial_advertise_peer_urls)};
}

Status ignore_progress(std::uint64_t /*done*/, std::uint64_t /*total*/) {
  return {};
}

struct OwnArchive {
  std::vector<archive::Chain> catalog = {};
  std::uint32_t successor_mark = 0;  // It is set if one history is current.
};

Result<OwnArchive> list_own_archive(const Config& config, base::FileSystem& files,
                                    base::Logger& log) {
  OwnArchive own;
  if (config.archive.to.empty()) return own;
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  TRY_ASSIGN(own.catalog, archive::list_chains(*store, {}));
  TRY_ASSIGN(const auto all, archive::find_histories(*store, own.catalog));
  const std::vector<archive::HistoryPtr> current = archive::current_histories(all);
  const std::int64_t now_ms = base::system_clock().wall_ns() / 1'000'000;
  if (current.size() == 1)
    own.successor_mark = archive::mark_for_successor(current.front(), all, now_ms);
  return own;
}

Revision highest_known_revision(const Config& config, base::FileSystem& files,
                                const std::vector<archive::Chain>& catalog) {
  return std::max(restore::highest_archived_revision(catalog),
                  restore::highest_kept_revision(files, paths_of(config)));
}

Result<std::optional<ClusterId>> id_for_request(const Config& config, base::FileSystem& files,
                                                Revision first) {
  TRY_ASSIGN(const auto request, identify_request(config, files));
  if (!request) return std::nullopt;
  return archive::id_of_restored_cluster(*request, first);
}

// Only names are read, so this needs no key. Each side branch counts as a history.
std::vector<archive::HistoryPtr> list_branches(const std::vector<archive::Chain>& catalog) {
  std::vector<archive::HistoryPtr> branches;
  for (const archive::Chain* last : archive::branch_ends(catalog))
    branches.push_back(std::make_shared<archive::History>(archive::merge_chains(catalog, *last)));
  return branches;
}

std::string describe_end(const archive::History& history) {
  return "cluster " + cluster::to_hex(history.cluster) + " up to " +
         archive::describe_state(archive::end_of(history));
}

// The choices in an error name the flags of etcdutl.
Error with_flags_of_server(Error error) {
  constexpr std::string_view kHistory = "--history";
  std::string& text = error.detail;
  for (auto at = text.find("--cluster "); at != text.npos; at = text.find("--cluster ", at)) {
    const std::size_t end = text.find(kHistory, at);
    if (end == text.npos) break;
    text.replace(at, end + kHistory.size() - at, "--restore-history");
  }
  return error;
}

Status begin_from_archive(const Config& config, base::FileSystem& files,
                          const base::DirectoryLock& lock, base::Logger& log) {
  TRY_ASSIGN(const archive::Target target, restore_target(config.lifecycle));
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  TRY_ASSIGN(auto catalog, list_quiet_archive(*store, config.archive.interval));
  TRY_ASSIGN(const archive::Source source,
             archive::find_target(*store, catalog, target).map_error(with_flags_of_server));
  const Revision revision =
      mvcc::revision_far_above(highest_known_revision(config, files, catalog));
  TRY_ASSIGN(const auto cluster_id, id_for_request(config, files, revision));
  // With a replacement, the new history succeeds the old one, so the next restore needs no choice.
  const restore::Replacement replacement{.label = "restore", .lock = &lock};
  TRY_ASSIGN(const restore::ArchiveRestored restored,
             restore::restore_archive(*store, files,
                                      {.catalog = std::move(catalog),
                                       .source = source,
                                       .new_revision = revision,
                                       .members = {advertised_member(config)},
                                       .name = config.member.name,
                                       .data_folder = config.member.data_dir,
                                       .wal_folder = config.member.wal_dir,
                                       .replacement = &replacement,
                                       .cluster_id = cluster_id},
                                      log, ignore_progress));
  log.warn("restored the cluster from its archive", {{"restored-revision", restored.state.revision},
                                                     {"new-revision", restored.new_revision}});
  return {};
}

// A snapshot does not say how far its cluster got, or whether it was restored before.
Status begin_from_snapshot(const Config& config, base::FileSystem& files,
                           const base::DirectoryLock& lock, base::Clock& clock, base::Logger& log) {
  TRY_ASSIGN(const OwnArchive own, list_own_archive(config, files, log));
  const Revision known = highest_known_revision(config, files, own.catalog);
  const Revision of_snapshot = restore::revision_of_file(files, config.lifecycle.restore_from);
  const Revision revision = mvcc::revision_by_clock(std::max(known, of_snapshot),
                                                    std::chrono::nanoseconds(clock.wall_ns()));
  const std::string token =
      config.cluster.initial_cluster_token + "/" + std::to_string(revision.value);
  TRY_ASSIGN(cluster::Bootstrap cluster,
             cluster::bootstrap({advertised_member(config)}, token, config.member.name));
  TRY_ASSIGN(const auto cluster_id, id_for_request(config, files, revision));
  cluster.cluster_id = cluster_id.value_or(cluster.cluster_id);
  const restore::Replacement replacement{
      .label = "restore", .successor_mark = own.successor_mark, .lock = &lock};
  TRY(restore::restore(files, cluster,
                       {.snapshot = config.lifecycle.restore_from,
                        .data_folder = config.member.data_dir,
                        .wal_folder = config.member.wal_dir,
                        .revision_bump = kMinRevisionBump,
                        .new_revision = revision,
                        .replacement = &replacement},
                       log, ignore_progress));
  log.warn("restored the cluster from a snapshot", {{"path", config.lifecycle.restore_from}});
  return {};
}

}  // namespace

Result<ArchiveFacts> inspect_archive(const Config& config, base::FileSystem& files,
                                     ClusterId founded, base::Logger& log) {
  TRY_ASSIGN(const auto request, identify_request(config, files));
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  const auto catalog = archive::list_chains(*store, {.omits_joined_files = true});
  if (!catalog) return ArchiveFacts{.failure = describe(catalog.error())};
  const std::vector<archive::HistoryPtr> all = list_branches(*catalog);
  ArchiveFacts facts{.is_empty = catalog->empty()};
  const auto own = archive::histories_related_to(founded, 0, all);
  const auto end_ms = [](const archive::HistoryPtr& one) { return archive::end_of(*one).time_ms; };
  if (!own.empty()) facts.own_data = describe_end(*std::ranges::max(own, {}, end_ms));
  if (const auto later = request ? archive::find_later_writes(*request, all) : nullptr)
    facts.later_writes = describe_end(*later);
  return facts;
}

Status restore_first_data(const Config& config, base::FileSystem& files,
                          const base::DirectoryLock& lock, base::Clock& clock, base::Logger& log) {
  const std::string& source = config.lifecycle.restore_from;
  const Status restored = source == config::kFromArchive
                              ? begin_from_archive(config, files, lock, log)
                              : begin_from_snapshot(config, files, lock, clock, log);
  if (restored) return {};
  return fail(Errc::kInvalid, "cannot restore from " + source + ": " + describe(restored.error()));
}

}  // namespace etcd::member
