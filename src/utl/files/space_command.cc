#include "utl/files/space_command.h"

#include <filesystem>
#include <memory>
#include <string>

#include "apply/snapshot.h"
#include "base/escaped_text.h"
#include "bolt/read_file.h"
#include "cli/output.h"
#include "datadir/paths.h"
#include "mvcc/space_report.h"
#include "mvcc/store.h"
#include "utl/files/db_lock.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kFileSpaceHelp =
    R"(Shows how much space the keys below each prefix take, in a stopped member or a snapshot.
For a running member, use `etcdctl space`.

Examples:
  etcdutl space /var/lib/etcd /registry/)";

// `place` is a data folder, a db or a snapshot.
Result<mvcc::KeyGroups> read_groups(const std::string& place, const std::string& prefix,
                                    const Settings& settings, const World& world) {
  std::error_code ignored;
  const std::string path =
      std::filesystem::is_directory(place, ignored) ? datadir::Paths(place).db : place;
  TRY(world.files.file_size(path));
  const auto open = [&] { return bolt::read_file(world.files, path); };
  TRY_ASSIGN(const bolt::ReadTx db,
             open_once_unlocked(open, settings.lock_timeout, world.progress));
  mvcc::ViewPublisher publisher;
  TRY_ASSIGN(const std::unique_ptr<mvcc::Store> store, mvcc::Store::open(publisher, db, {}));
  return mvcc::groups_below(store->index().view(), prefix);
}

cli::Outcome show_space(const cli::Arguments& words, const Settings& settings, const World& world) {
  if (words.count() == 0)
    return cli::bad_arguments("space requires a data directory or a snapshot");
  TRY_ASSIGN(const cli::Format format, format_of(settings.format));
  const std::string prefix = words.count() > 1 ? words[1] : "";
  const auto found = read_groups(words[0], prefix, settings, world);
  if (!found) return outcome_of(fail(found.error()));
  cli::print(format == cli::Format::kJson ? base::escaped_json(mvcc::space_json(*found, prefix))
                                          : mvcc::space_text(*found));
  return {};
}

}  // namespace

cli::Command space_command(const Settings& settings, const World& world) {
  return {
      .use = "space <data directory or snapshot> [prefix]",
      .summary =
          "Shows how much space the keys below each prefix take, in a stopped member or a snapshot",
      .description = kFileSpaceHelp,
      .run = [&](const cli::Arguments& words) { return show_space(words, settings, world); }};
}

}  // namespace etcd::utl
