// Opens the store of an archive: a folder or a bucket, encrypted or not.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "archive/mount_guard.h"
#include "archive/store.h"
#include "base/file.h"
#include "base/result.h"
#include "s3/dependencies.h"

namespace etcd::s3 {

struct ArchivePlace {
  std::string target;         // It is a folder, or s3://bucket/prefix?region=R&endpoint=URL.
  std::string key_file = {};  // Its age identities encrypt the objects. It may be empty.
  // If it is set, a folder's store gets a file system of its own, and is used through the result.
  std::function<std::unique_ptr<archive::Store>(std::unique_ptr<base::FileSystem>,
                                                std::unique_ptr<archive::Store>)>
      wrap_folder = {};
  // Without it, a folder's store notices only a mount that vanishes while the store is in use.
  std::shared_ptr<archive::MountGuard> mount = {};
};

// Makes no request. Errors: kInvalid, kNotExist, kIo.
Result<std::unique_ptr<archive::Store>> open_archive(const ArchivePlace& place,
                                                     const Dependencies& dependencies);
// The same for a reader, which continues if a server joins the files that the reader has listed.
Result<std::unique_ptr<archive::Store>> open_archive_to_read(const ArchivePlace& place,
                                                             const Dependencies& dependencies);

}  // namespace etcd::s3
