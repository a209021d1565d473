#include "utl/archive_follow.h"

#include <chrono>
#include <memory>
#include <string>
#include <thread>

#include "archive/follower.h"
#include "archive/time_stamp.h"
#include "cli/output.h"
#include "utl/opened_archive.h"
#include "utl/past_commands.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveFollowHelp =
    R"(Keeps a standing copy: a local database that follows the archive until you stop the command.
With that copy, `etcdutl archive restore --copy` restores the latest state faster.

Examples:
  etcdutl archive follow /mnt/backup/etcd --copy /var/lib/etcd-copy)";

struct FollowFlags {
  std::string folder;
  base::Duration interval = std::chrono::seconds(10);
};

Result<archive::Rebuilt> catch_up(const ArchiveCall& call, const std::string& folder) {
  const World& world = call.world;
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open_at(call, "newest"));
  archive::Follower follower(archive.store(), world.files, folder, world.log);
  TRY(lock_copy(follower, world));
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

// The first failure ends the command, so that a wrong argument is noticed; later ones pass.
Status follow(const ArchiveCall& call, const FollowFlags& flags) {
  const World& world = call.world;
  TRY_ASSIGN(const archive::Rebuilt first, catch_up(call, flags.folder));
  const std::string time = archive::time_text(first.time_ms);
  Report report(call.settings);
  report.line("The copy is at revision " + std::to_string(first.revision.value) + " of " + time +
              ", and follows the archive until Ctrl-C.");
  report.json().field("revision", first.revision.value).field("time", time);
  report.finish();
  (void)cli::flush();
  bool is_failing = false;
  while (true) {
    TRY(pause_for(flags.interval, world));
    const auto state = catch_up(call, flags.folder);
    if (!state && !is_failing)
      world.log.warn("cannot follow the archive", {base::LogField(state.error())});
    if (state && is_failing) world.log.info("follows the archive again");
    is_failing = !state;
  }
}

}  // namespace

Status lock_copy(archive::Follower& follower, const World& world) {
  for (;;) {
    Status locked = follower.try_lock();
    if (locked || locked.error().code != Errc::kLocked) return locked;
    TRY(world.progress(0, 0));
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
}

cli::Command follow_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<FollowFlags>();
  return {.use = "follow <archive> --copy {folder}",
          .summary = "Keeps a copy of the newest state, from which `restore --copy` takes seconds",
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
