#include "s3/open_archive.h"

#include <utility>
#include <vector>

#include "archive/age.h"
#include "archive/folder_store.h"
#include "archive/relisting_store.h"
#include "archive/sealed_store.h"
#include "base/disk_of.h"
#include "config/secrets.h"
#include "config/value_file.h"
#include "s3/store.h"
#include "s3/target.h"

namespace etcd::s3 {

namespace {

Result<std::unique_ptr<archive::Store>> open_plain(const ArchivePlace& place,
                                                   const Dependencies& dependencies) {
  const std::string& target = place.target;
  if (is_s3(target)) {
    TRY_ASSIGN(Target parsed, parse_target(target));
    return S3Store::open(std::move(parsed), dependencies);
  }
  if (target.find("://") != std::string::npos)
    return fail(Errc::kInvalid, "the archive \"" + config::without_url_passwords(target) +
                                    "\" is neither a folder nor s3://...");
  const auto mount = place.mount
                         ? place.mount
                         : std::make_shared<archive::MountGuard>(target, base::mount_point_of);
  const auto folder_on = [&](base::FileSystem& files) {
    return std::make_unique<archive::FolderStore>(files, target, archive::file_changed_ms, mount);
  };
  if (!place.wrap_folder) return folder_on(dependencies.environment.files);
  std::unique_ptr<base::FileSystem> files = base::posix_file_system();
  auto folder = folder_on(*files);
  return place.wrap_folder(std::move(files), std::move(folder));
}

}  // namespace

Result<std::unique_ptr<archive::Store>> open_archive(const ArchivePlace& place,
                                                     const Dependencies& dependencies) {
  TRY_ASSIGN(std::unique_ptr<archive::Store> store, open_plain(place, dependencies));
  if (place.key_file.empty()) return store;
  TRY_ASSIGN(const std::string keys,
             config::read_value_file(dependencies.environment.files, place.key_file));
  auto identities = archive::read_age_identities(keys);
  if (!identities) {
    return fail(Errc::kInvalid, "cannot use the archive's key file " + place.key_file + ": " +
                                    identities.error().detail);
  }
  return std::make_unique<archive::SealedStore>(std::move(store), std::move(*identities));
}

Result<std::unique_ptr<archive::Store>> open_archive_to_read(const ArchivePlace& place,
                                                             const Dependencies& dependencies) {
  TRY_ASSIGN(std::unique_ptr<archive::Store> store, open_archive(place, dependencies));
  return std::make_unique<archive::RelistingStore>(std::move(store));
}

}  // namespace etcd::s3
