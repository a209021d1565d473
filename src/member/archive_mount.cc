#include "member/archive_mount.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "archive/catalog.h"
#include "base/disk_of.h"
#include "base/json_reader.h"
#include "base/whole_file.h"
#include "member/startup.h"
#include "s3/target.h"

namespace etcd::member {

std::shared_ptr<archive::MountGuard> guard_archive_mount(const Config& config,
                                                         base::FileSystem& files) {
  if (s3::is_s3(config.archive.to)) return nullptr;
  auto guard = std::make_shared<archive::MountGuard>(config.archive.to, base::mount_point_of);
  guard->expect_entries_of("/etc/fstab");
  read_mount(base::read_whole_file(files, paths_of(config).archive_writers()).value_or(""), *guard);
  return guard;
}

bool look_at_mount(archive::MountGuard& guard, ClusterId cluster) {
  const auto point = guard.check();
  if (!point) return false;
  std::error_code ignored;
  const std::string files = base::join_path(guard.folder(), archive::cluster_folder(cluster));
  if (std::filesystem::exists(files, ignored) && guard.check().value_or("") == *point)
    guard.confirm(*point);
  return true;
}

void write_mount(const archive::MountGuard& guard, base::JsonWriter& json) {
  json.key("mount").begin_object().field("archive", guard.folder());
  json.field("point", guard.confirmed()).end_object();
}

void read_mount(std::string_view json, archive::MountGuard& guard) {
  const auto file = base::JsonReader::parse(json);
  if (!file) return;
  const auto mount = file->object("mount");
  std::string folder;
  std::string point;
  if (mount && mount->read("archive", folder) && mount->read("point", point) &&
      folder == guard.folder()) {
    guard.confirm(point);
  }
}

}  // namespace etcd::member
