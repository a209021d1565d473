#include "member/lifecycle/first_data.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "archive/listing.h"
#include "base/url.h"
#include "member/archive_source.h"
#include "restore/archive_restore.h"

namespace etcd::member {

namespace {

// This applies if the snapshot's own revision is ahead of the clock.
constexpr std::uint64_t kMinRevisionBump = 1'000'000'000;

cluster::InitialMember advertised_member(const Config& config) {
  return {config.member.name, base::to_strings(config.cluster.initial_advertise_peer_urls)};
}

Status ignore_progress(std::uint64_t /*done*/, std::uint64_t /*total*/) {
  return {};
}

Result<std::vector<archive::Chain>> list_own_archive(const Config& config, base::FileSystem& files,
                                                     base::Logger& log) {
  if (config.archive.to.empty()) return std::vector<archive::Chain>();
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  return archive::list_chains(*store, {});
}

Result<archive::Target> restore_target(const LifecycleConfig& flags) {
  TRY_ASSIGN(archive::Target target, archive::parse_target(flags.restore_to));
  if (flags.restore_history.empty()) return target;
  target.history = cluster::parse_hex_id(flags.restore_history);
  if (!target.history) return fail(Errc::kInvalid, "--restore-history is not a hexadecimal id");
  return target;
}

Status begin_from_archive(const Config& config, base::FileSystem& files, base::Logger& log) {
  TRY_ASSIGN(const archive::Target target, restore_target(config.lifecycle));
  TRY_ASSIGN(const auto store, open_source_archive(config, files, log));
  TRY_ASSIGN(auto catalog, list_quiet_archive(*store, config.archive.interval));
  // With a replacement, the new history succeeds the old one, so the next restore needs no choice.
  const restore::Replacement replacement{.label = "restore", .is_locked = true};
  TRY_ASSIGN(const restore::ArchiveRestored restored,
             restore::restore_archive(*store, files,
                                      {.catalog = std::move(catalog),
                                       .target = target,
                                       .members = {advertised_member(config)},
                                       .name = config.member.name,
                                       .data_folder = config.member.data_dir,
                                       .wal_folder = config.member.wal_dir,
                                       .replacement = &replacement},
                                      log, ignore_progress));
  log.warn("restored the cluster from its archive", {{"restored-revision", restored.state.revision},
                                                     {"new-revision", restored.new_revision}});
  return {};
}

// A snapshot does not say how far its cluster got, or whether it was restored before. No cluster
// makes a million revisions a second, so the microseconds since 1970 are above all of them.
Status begin_from_snapshot(const Config& config, base::FileSystem& files, base::Clock& clock,
                           base::Logger& log) {
  TRY_ASSIGN(const auto catalog, list_own_archive(config, files, log));
  const auto now =
      std::chrono::floor<std::chrono::microseconds>(std::chrono::nanoseconds(clock.wall_ns()));
  const Revision revision = std::max(Revision(now.count()), restore::revision_above(catalog));
  const std::string token =
      config.cluster.initial_cluster_token + "/" + std::to_string(revision.value);
  TRY_ASSIGN(const cluster::Bootstrap cluster,
             cluster::bootstrap({advertised_member(config)}, token, config.member.name));
  const restore::Replacement replacement{.label = "restore", .is_locked = true};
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

Status check_archive_is_empty(const Config& config, base::FileSystem& files, base::Logger& log) {
  TRY_ASSIGN(const auto catalog, list_own_archive(config, files, log));
  if (catalog.empty()) return {};
  return fail(Errc::kInvalid,
              "all members are empty, but the archive has the data of an earlier cluster; restore "
              "it with --restore-from=archive, or choose another --archive-to");
}

Status restore_first_data(const Config& config, base::FileSystem& files, base::Clock& clock,
                          base::Logger& log) {
  const std::string& source = config.lifecycle.restore_from;
  const Status restored = source == config::kFromArchive
                              ? begin_from_archive(config, files, log)
                              : begin_from_snapshot(config, files, clock, log);
  if (restored) return {};
  return fail(Errc::kInvalid, "cannot restore from " + source + ": " + describe(restored.error()));
}

}  // namespace etcd::member
