#include "utl/archive/follow.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "archive/follower.h"
#include "archive/time_stamp.h"
#include "cli/output.h"
#include "node/disk_space/spare_space.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveFollowHelp =
    R"(Keeps a standing copy: a local database that follows the archive until you stop the command.
With that copy, `etcdutl archive restore --copy` restores the latest state faster.
The copy pauses while its disk has little free space, so that a member can share the disk.

Examples:
  etcdutl archive follow /mnt/backup/etcd --copy /var/lib/etcd-copy)";

struct FollowFlags {
  std::string folder;
  base::Duration interval = std::chrono::seconds(10);
};

// The member's database is about as large as the copy, or as the copy that is to be fetched.
archive::HasFreeSpace space_guard(base::FileSystem& files, const std::string& folder) {
  std::uint64_t db_bytes = files.file_size(base::join_path(folder, "db")).value_or(0);
  return [folder, db_bytes](std::uint64_t bytes) mutable {
    db_bytes = std::max(db_bytes, bytes);
    return node::can_spare_in(folder, {.bytes = bytes, .db_bytes = db_bytes}).value_or(true);
  };
}

Result<archive::Rebuilt> catch_up(const ArchiveCall& call, const std::string& folder) {
  const World& world = call.world;
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open_at(call, "newest"));
  archive::Follower follower(archive.store(), world.files, folder, world.log,
                             space_guard(world.files, folder));
  TRY_ASSIGN(const auto lock, lock_copy(folder, world));
  TRY_ASSIGN(const archive::Source newest, archive.find());
  archive::Rebuilt state;
  TRY_ASSIGN(const archive::Source used,
             archive::read_with_fallback(archive.store(), archive.catalog(), newest,
                                         [&](const archive::Source& source) -> Status {
                                           TRY_ASSIGN(state,
                                                      follower.catch_up(source, world.progress));
                                           return {};
                                         }));
  if (!used.shortfall.empty()) warn_of_shortfall(used);
  return state;
}

void report_first_state(const ArchiveCall& call, const archive::Rebuilt& first) {
  const std::string time = archive::time_text(first.time_ms);
  Report report(call.settings);
  report.line("The copy is at revision " + std::to_string(first.revision.value) + " of " + time +
              ", and follows the archive until Ctrl-C.");
  report.json().field("revision", first.revision.value).field("time", time);
  report.finish();
  (void)cli::flush();
}

enum class Following : std::uint8_t { kCurrent, kPaused, kFailing };

Following following_of(const Result<archive::Rebuilt>& state) {
  if (state) return Following::kCurrent;
  return state.error().code == Errc::kNoSpace ? Following::kPaused : Following::kFailing;
}

void log_following(base::Logger& log, const Result<archive::Rebuilt>& state) {
  if (state) return log.info("follows the archive again");
  log.warn("cannot follow the archive", {base::LogField(state.error())});
  if (following_of(state) == Following::kPaused)
    log.warn("the standing copy is paused until its disk has more free space");
}

// A failure before the first state ends the command, so that a wrong argument is noticed.
Status follow(const ArchiveCall& call, const FollowFlags& flags) {
  bool has_reported = false;
  for (Following last = Following::kCurrent;;) {
    const auto began = std::chrono::steady_clock::now();
    const auto state = catch_up(call, flags.folder);
    const base::Duration took = std::chrono::steady_clock::now() - began;
    const Following present = following_of(state);
    if (present == Following::kFailing && !has_reported) return fail(state.error());
    if (std::exchange(last, present) != present) log_following(call.world.log, state);
    if (state && !std::exchange(has_reported, true)) report_first_state(call, *state);
    // An attempt that runs out of space late must not keep the member's disk busy.
    const bool backs_off = present == Following::kPaused && 4 * took > flags.interval;
    TRY(pause_for(backs_off ? 4 * took : flags.interval, call.world));
  }
}

}  // namespace

Result<std::unique_ptr<base::File>> lock_copy(const std::string& folder, const World& world) {
  for (;;) {
    auto locked = archive::try_lock_copy(world.files, folder);
    if (locked || locked.error().code != Errc::kLocked) return locked;
    TRY(world.progress(0, 0));
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

cli::Command follow_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<FollowFlags>();
  return {.use = "follow <archive> --copy {folder}",
          .summary = "Keeps a local copy of the latest state, which speeds up `restore --copy`",
          .description = kArchiveFollowHelp,
          .flags = {{.name = "copy",
                     .value = &flags->folder,
                     .help = "Required. The directory for the copy",
                     .is_required = true},
                    {.name = "interval",
                     .value = &flags->interval,
                     .help = "How often to look for new files"}},
          .run = on_archive(
              {0, 0, "archive follow requires exactly one argument"}, settings, world,
              [flags](const ArchiveCall& call) { return outcome_of(follow(call, *flags)); })};
}

}  // namespace etcd::utl
