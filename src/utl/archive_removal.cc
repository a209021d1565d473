#include "utl/archive_removal.h"

#include <memory>
#include <string>
#include <vector>

#include "archive/retention.h"
#include "cli/output.h"
#include "utl/opened_archive.h"
#include "utl/past_commands.h"

namespace etcd::utl {

namespace {

struct RemovalFlags {
  bool writes = false;
};

Status remove_history(const std::string& place, const RemovalFlags& flags, const Settings& settings,
                      const World& world) {
  const archive::Listing whole{.first = {.revision = Revision(0)}};
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(place, whole, settings, world));
  TRY_ASSIGN(const auto all, archive.histories());
  TRY_ASSIGN(const auto selected, archive.select(all));
  if (all.size() == 1) return fail(Errc::kInvalid, "the only history of an archive is not removed");
  if (selected.size() > 1) {
    return fail(Errc::kInvalid,
                "choose the history to remove:" + archive::describe_choices(selected, all));
  }
  std::vector<archive::HistoryPtr> others = all;
  std::erase(others, selected.front());
  const std::vector<std::string> names =
      archive::objects_only_of(archive.catalog(), *selected.front(), others);
  cli::print_line(std::to_string(names.size()) + " objects belong only to this history:" +
                  archive::describe_choices(selected, all));
  cli::print_line("These histories stay:" + archive::describe_choices(others, all));
  if (!flags.writes) {
    cli::print_line("Nothing was removed. Add --write to remove the objects.");
    return {};
  }
  for (const std::string& name : names) {
    TRY(world.progress(0, 0));
    TRY(archive.store().remove(name));
  }
  cli::print_line("The objects were removed.");
  return {};
}

}  // namespace

cli::Command remove_history_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<RemovalFlags>();
  return {.use = "remove <archive> --history {id} [--write]",
          .summary = "Removes one of several histories, such as that from before a restore",
          .flags = {{.name = "write",
                     .value = &flags->writes,
                     .help = "Remove the objects, not only count them"}},
          .run = [flags, &settings, &world](const cli::Arguments& words) -> cli::Outcome {
            if (words.count() != 1)
              return cli::bad_arguments("archive remove requires exactly one argument");
            return outcome_of(remove_history(words[0], *flags, settings, world));
          }};
}

}  // namespace etcd::utl
