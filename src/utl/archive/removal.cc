#include "utl/archive/removal.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "archive/idle_marker.h"
#include "archive/retention.h"
#include "cli/output.h"
#include "utl/archive/opened_archive.h"
#include "utl/printing.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kArchiveRemoveHelp =
    R"(Deletes one history from an archive that has several. This cannot be undone.
Without --write, it only counts the files. It refuses a history that a cluster still writes to.

Examples:
  etcdutl archive remove /mnt/backup/etcd --history f68c60d4 --write)";

struct RemovalFlags {
  bool writes = false;
};

// With a long --archive-interval, a running cluster is silent for as long as between its last
// files.
std::int64_t next_file_due_ms(const archive::History& history) {
  constexpr std::chrono::milliseconds kMaxInterval = std::chrono::minutes(10);
  const std::int64_t end_ms = archive::end_of(history).time_ms;
  const auto before = std::ranges::find_if(history.logs.rbegin(), history.logs.rend(),
                                           [&](const auto& file) { return file.time_ms < end_ms; });
  const bool is_idle = std::ranges::count(history.idle_marks, end_ms, &archive::IdleMark::time_ms);
  if (before == history.logs.rend() || is_idle) return end_ms;
  return std::min(end_ms, wall_ms()) + std::min(end_ms - before->time_ms, kMaxInterval.count());
}

// This host's clock may be wrong, so it watches the archive.
Status check_is_not_written(OpenedArchive& archive, const archive::History& history) {
  const archive::Reach end = archive::end_of(history);
  const std::int64_t until_ms =
      std::max(wall_ms(), next_file_due_ms(history)) + archive::kMaxSilence.count();
  cli::note("Watching for " + std::to_string((until_ms - wall_ms() + 500) / 1000) +
            " seconds to see whether a cluster still writes to this history.");
  while (wall_ms() < until_ms) {
    TRY(archive.refresh());
    TRY_ASSIGN(const auto all, archive.histories());
    TRY_ASSIGN(const auto selected, archive.select(all));
    const archive::Reach later = archive::end_of(*selected.front());
    if (selected.size() > 1 || later.index != end.index || later.time_ms != end.time_ms) {
      return fail(Errc::kInvalid,
                  "a running cluster writes this history, so it cannot be removed; the archive has "
                  "these histories:" +
                      archive::describe_choices(all, all));
    }
  }
  return {};
}

Status remove_history(const ArchiveCall& call, const RemovalFlags& flags) {
  const archive::Listing whole{.first = {.revision = Revision(0)}};
  TRY_ASSIGN(OpenedArchive archive, OpenedArchive::open(call, whole));
  TRY_ASSIGN(const auto all, archive.histories());
  auto chosen = archive.select(all);
  // An archive without any history may be a mount point without its disk.
  if (!chosen && chosen.error().code == Errc::kNotExist && !all.empty())
    return fail(Errc::kKeyNotFound, chosen.error().detail);
  TRY_ASSIGN(const auto selected, std::move(chosen));
  if (all.size() == 1)
    return fail(Errc::kInvalid, "the only history of an archive cannot be removed");
  if (selected.size() > 1) {
    return fail(Errc::kInvalid,
                "choose the history to remove:" + archive::describe_choices(selected, all));
  }
  std::vector<archive::HistoryPtr> others = all;
  std::erase(others, selected.front());
  const std::vector<std::string> names =
      archive::objects_only_of(archive.catalog(), *selected.front(), others);
  if (flags.writes) TRY(check_is_not_written(archive, *selected.front()));
  Report report(call.settings);
  report.line(std::to_string(names.size()) +
              " objects belong only to this history:" + archive::describe_choices(selected, all));
  report.line("These histories stay:" + archive::describe_choices(others, all));
  for (const std::string& name : flags.writes ? names : std::vector<std::string>()) {
    TRY(call.world.progress(0, 0));
    TRY(archive.store().remove(name));
  }
  report.line(flags.writes ? "The objects were removed."
                           : "Nothing was removed. Add --write to remove the objects.");
  report.json().field("history", archive::id_among(*selected.front(), all));
  report.json().field("objects", names.size()).field("removed", flags.writes);
  report.finish();
  return {};
}

}  // namespace

cli::Command remove_history_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<RemovalFlags>();
  return {.use = "remove <archive> --history {id} [--write]",
          .summary = "Removes one of several histories, such as the history from before a restore",
          .description = kArchiveRemoveHelp,
          .flags = {{.name = "write",
                     .value = &flags->writes,
                     .help = "Delete the files. Without this flag, nothing is changed"}},
          .run = on_archive({0, 0, "archive remove requires exactly one argument"}, settings, world,
                            [flags](const ArchiveCall& call) {
                              return outcome_of(remove_history(call, *flags));
                            })};
}

}  // namespace etcd::utl
