// FolderStore: an archive in a folder, also on a disk that several machines share.
//
// An object is written under another name, made durable and renamed, so it appears whole or not at
// all, wherever a crash falls.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "archive/mount_guard.h"
#include "archive/store.h"
#include "base/file.h"

namespace etcd::archive {

class FolderStore : public Store {
 public:
  // When a file was changed last, in milliseconds since 1970.
  using ChangedMs = std::function<std::int64_t(const std::string& path)>;

  // The folder is made by the first put(). `files` must outlive the store.
  // Each call fails while `mount` finds the folder's disk missing.
  FolderStore(base::FileSystem& files, std::string folder, ChangedMs changed_ms,
              std::shared_ptr<MountGuard> mount = nullptr)
      : files_(files),
        folder_(std::move(folder)),
        changed_ms_(std::move(changed_ms)),
        mount_(std::move(mount)) {}

  Status put(const std::string& name, std::string_view content) override;
  Result<std::string> get(const std::string& name) override;
  Result<std::string> get_range(const std::string& name, ByteRange range) override;
  Result<std::vector<StoredObject>> list(const std::string& prefix) override;
  Status remove(const std::string& name) override;
  Status remove_unfinished(const std::string& prefix, std::int64_t before_ms) override;
  void stop() override { is_stopped_.store(true); }

 private:
  Status check_usable();
  std::string path_of(const std::string& name) const;
  Status write_unfinished(const std::string& path, std::string_view content);
  Result<std::vector<StoredObject>> list_with_unfinished(const std::string& prefix);
  Status list_below(const std::string& folder, std::vector<StoredObject>& objects);

  base::FileSystem& files_;
  std::string folder_;
  ChangedMs changed_ms_;
  std::shared_ptr<MountGuard> mount_;
  std::atomic<bool> is_stopped_{false};
};

// As the machine's own file system says.
std::int64_t file_changed_ms(const std::string& path);

}  // namespace etcd::archive
