#include "utl/archive/opened_archive.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "archive/succession.h"
#include "base/clock.h"
#include "base/whole_number.h"
#include "cli/output.h"
#include "cli/spool.h"
#include "cli/terminal.h"
#include "cluster/member.h"
#include "s3/open_archive.h"
#include "s3/target.h"

namespace etcd::utl {

namespace {

template <typename Number>
Result<std::optional<Number>> read_id_flag(const std::string& name, const std::string& text) {
  if (text.empty()) return std::nullopt;
  const auto id = base::whole_number<Number>(text, 16);
  if (id) return id;
  return fail(Errc::kInvalid, "--" + name + " \"" + text + "\" is not a hexadecimal id");
}

bool has_encrypted_files(const archive::Chain& chain) {
  const auto is_encrypted = [](const auto& one) { return one.lock == archive::Lock::kEncrypted; };
  return std::ranges::any_of(chain.bases, is_encrypted) ||
         std::ranges::any_of(chain.logs, is_encrypted);
}

}  // namespace

Result<OpenedArchive> OpenedArchive::open(const ArchiveCall& call,
                                          const archive::Listing& listing) {
  const Settings::Archive& flags = call.settings.archive;
  OpenedArchive archive(call.settings, call.world);
  TRY(archive.open_store(call.place, flags.key_file));
  TRY(archive.list(listing));
  const char* const servers_key = std::getenv("ETCD_ARCHIVE_KEY_FILE");
  if (servers_key != nullptr && !flags.has_key_file && flags.key_file.empty() &&
      std::ranges::any_of(archive.catalog_, has_encrypted_files)) {
    TRY(archive.open_store(call.place, servers_key));
    TRY(archive.list(listing));
  }
  return archive;
}

Result<OpenedArchive> OpenedArchive::open_at(const ArchiveCall& call, const std::string& moment) {
  TRY_ASSIGN(const archive::Target target, archive::parse_target(moment));
  return open(call, {.first = target, .last = target});
}

Status OpenedArchive::open_store(const std::string& place, const std::string& key_file) {
  if (!s3::is_s3(place) && !world_->files.exists(place))
    return fail(Errc::kNotExist, "there is no directory \"" + place + "\"");
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  const s3::Dependencies dependencies{
      .environment = {.variable = variable, .files = world_->files},
      .clock = base::system_clock(),
      .logger = world_->log,
      .may_continue = [world = world_] { return world->progress(0, 0); }};
  TRY_ASSIGN(store_,
             s3::open_archive_to_read({.target = place, .key_file = key_file}, dependencies));
  return {};
}

Status OpenedArchive::list(const archive::Listing& listing) {
  const Settings::Archive& flags = settings_->archive;
  TRY_ASSIGN(const auto cluster, read_cluster_flag(*settings_));
  TRY_ASSIGN(const auto writer, read_id_flag<archive::WriterId>("writer", flags.writer));
  listing_ = listing;
  target_ = listing.last;
  TRY_ASSIGN(target_.history, read_id_flag<std::uint64_t>("history", flags.history));
  if (cluster) target_.cluster = cluster;
  target_.accepts_less = flags.accepts_less;
  TRY_ASSIGN(catalog_, archive::list_chains(*store_, listing));
  if (!writer) return {};
  for (archive::Chain& chain : catalog_) chain = archive::written_by(std::move(chain), *writer);
  return {};
}

Status OpenedArchive::list_again(const archive::Listing& listing) {
  const auto is_partial = [](const archive::Chain& chain) {
    return chain.listed_from > LogIndex();
  };
  return std::ranges::any_of(catalog_, is_partial) ? list(listing) : Status();
}

Status OpenedArchive::refresh() {
  TRY(pause_for(std::chrono::seconds(1), *world_));
  return list(listing_);
}

Status OpenedArchive::wait_for_target() {
  if (!target_.time_ms || *target_.time_ms > wall_ms()) return {};
  for (bool is_first = true;; is_first = false) {
    TRY_ASSIGN(const auto all, histories());
    const auto is_awaited = [&](const archive::HistoryPtr& history) {
      return archive::end_of(*history).time_ms < *target_.time_ms &&
             archive::is_live(*history, all, wall_ms());
    };
    if (std::ranges::none_of(all, is_awaited)) return {};
    if (is_first) cli::note("Waiting for the archive to reach that time.");
    TRY(refresh());
  }
}

Result<archive::Source> OpenedArchive::find() const {
  return archive::find_target(*store_, catalog_, target_);
}

Result<std::vector<archive::HistoryPtr>> OpenedArchive::histories() const {
  return archive::find_histories(*store_, catalog_);
}

Result<std::vector<archive::HistoryPtr>> OpenedArchive::select(
    const std::vector<archive::HistoryPtr>& all) const {
  TRY_ASSIGN(auto selected, archive::select_histories(catalog_, all, target_));
  std::ranges::stable_sort(selected, {}, [](const archive::HistoryPtr& history) {
    return archive::beginning_of(*history).time_ms;
  });
  return selected;
}

Result<archive::Source> OpenedArchive::read(
    const archive::Source& source,
    const std::function<Status(const archive::PastState&)>& read) const {
  TRY_ASSIGN(archive::Source used,
             archive::read_with_fallback(*store_, catalog_, source, [&](const auto& attempt) {
               return read({.store = *store_,
                            .source = attempt,
                            .files = world_->files,
                            .db_path = cli::temporary_path(".db"),
                            .progress = world_->progress});
             }));
  warn_of_shortfall(used);
  return used;
}

Result<std::optional<ClusterId>> read_cluster_flag(const Settings& settings) {
  TRY_ASSIGN(const auto id, read_id_flag<std::uint64_t>("cluster", settings.archive.cluster));
  return id ? std::optional(ClusterId(*id)) : std::nullopt;
}

std::int64_t wall_ms() {
  return base::system_clock().wall_ns() / 1'000'000;
}

Status pause_for(base::Duration time, const World& world) {
  const auto end = std::chrono::steady_clock::now() + time;
  while (std::chrono::steady_clock::now() < end) {
    TRY(world.progress(0, 0));
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return {};
}

void warn_of_shortfall(const archive::Source& source) {
  for (const std::string& damage : source.damaged)
    cli::note("Warning: skipped " + cli::printable(damage));
  if (!source.shortfall.empty())
    cli::note("Warning: this is not the state that was asked for: " + source.shortfall);
}

std::string describe_history(const archive::History& history,
                             const std::vector<archive::HistoryPtr>& all) {
  return "history " + archive::id_among(history, all) + " of cluster " +
         cluster::to_hex(history.cluster);
}

std::string describe_source(const archive::Source& source) {
  return "This is the state at revision " + std::to_string(source.goal.revision.value) +
         " of cluster " + cluster::to_hex(source.history->cluster) + ", whose archive ends with " +
         archive::describe_state(archive::end_of(*source.history)) + ".";
}

}  // namespace etcd::utl
