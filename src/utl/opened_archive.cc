#include "utl/opened_archive.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/clock.h"
#include "base/whole_number.h"
#include "s3/open_archive.h"
#include "s3/target.h"

namespace etcd::utl {

Result<std::unique_ptr<archive::Store>> open_archive(const std::string& place,
                                                     const Settings& settings, const World& world) {
  if (!s3::is_s3(place) && !world.files.exists(place))
    return fail(Errc::kNotExist, "there is no folder \"" + place + "\"");
  return s3::open_archive({.target = place, .key_file = settings.archive.key_file},
                          {.environment = {.variable = [](const char* name) -> const char* {
                                             return std::getenv(name);
                                           },
                                           .files = world.files},
                           .clock = base::system_clock(),
                           .logger = world.log});
}

Result<std::optional<ClusterId>> wanted_cluster(const Settings& settings) {
  const std::string& text = settings.archive.cluster;
  if (text.empty()) return std::nullopt;
  const auto id = base::whole_number<std::uint64_t>(text, 16);
  if (!id) return fail(Errc::kInvalid, "--cluster \"" + text + "\" is not an id of `archive list`");
  return ClusterId(*id);
}

Result<std::vector<archive::Chain>> read_archive(archive::Store& store, const Settings& settings) {
  const std::string& text = settings.archive.writer;
  const auto writer = base::whole_number<std::uint32_t>(text, 16);
  if (!text.empty() && !writer)
    return fail(Errc::kInvalid, "--writer \"" + text + "\" is not a hexadecimal number");
  TRY_ASSIGN(const auto objects, store.list(""));
  std::vector<archive::Chain> catalog = archive::read_catalog(objects);
  if (writer) {
    for (archive::Chain& chain : catalog) chain = archive::written_by(std::move(chain), *writer);
  }
  return catalog;
}

Result<OpenedArchive> OpenedArchive::open(const std::string& place, const Settings& settings,
                                          const World& world) {
  OpenedArchive archive(settings, world);
  TRY_ASSIGN(archive.store_, open_archive(place, settings, world));
  TRY_ASSIGN(archive.catalog_, read_archive(*archive.store_, settings));
  return archive;
}

Result<archive::Source> OpenedArchive::find(const std::string& moment) const {
  TRY_ASSIGN(const archive::Target target, archive::parse_target(moment));
  TRY_ASSIGN(const auto cluster, wanted_cluster(*settings_));
  return archive::find_target(*store_, catalog_, target, cluster);
}

archive::PastState OpenedArchive::state(const archive::Source& source) const {
  std::error_code is_missing;  // as in an image with nothing but the program
  std::filesystem::path folder = std::filesystem::temp_directory_path(is_missing);
  if (is_missing) folder = "/tmp";  // the error names it if a file is needed
  return {.store = *store_,
          .source = source,
          .files = world_->files,
          .db_path = folder / ("etcdutl-" + std::to_string(::getpid()) + ".db"),
          .progress = world_->progress};
}

}  // namespace etcd::utl
