// UnsyncedFiles: the file system of --unsafe-no-fsync. It passes all calls on, except those that
// wait for the disk.
//
// A killed process loses nothing, because the kernel has its writes. After a power cut, any of them
// may be missing. Owner: the server. Any thread may call it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/file.h"

namespace etcd::member {

class UnsyncedFiles : public base::FileSystem {
 public:
  // `files` must outlive this object.
  explicit UnsyncedFiles(base::FileSystem& files) : files_(files) {}

  // Really syncs the folder with all files and folders below it, and its name.
  Status sync_tree(const std::string& folder);

  Result<std::unique_ptr<base::File>> open(const std::string& path, base::OpenMode mode) override;
  Status sync_directory(const std::string& /*path*/) override { return {}; }

  Status make_directory(const std::string& path) override { return files_.make_directory(path); }
  Status make_directories(const std::string& path) override {
    return files_.make_directories(path);
  }
  Result<std::vector<std::string>> list(const std::string& path) override {
    return files_.list(path);
  }
  bool exists(const std::string& path) override { return files_.exists(path); }
  Result<std::uint64_t> file_size(const std::string& path) override {
    return files_.file_size(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return files_.rename(from, to);
  }
  Status remove(const std::string& path) override { return files_.remove(path); }
  Status remove_all(const std::string& path) override { return files_.remove_all(path); }
  Status link(const std::string& from, const std::string& to) override {
    return files_.link(from, to);
  }
  Result<std::unique_ptr<base::DirectoryLock>> lock_directory(const std::string& path) override {
    return files_.lock_directory(path);
  }

 private:
  base::FileSystem& files_;
};

}  // namespace etcd::member
