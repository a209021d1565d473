// Tree: the files of a directory and of its folders, and the changes that a command wants to make.
//
// Nothing reaches the disk before save(), so a command that fails changes nothing.
// Owner: one command, which holds the directory's lock. Paths are relative to the directory.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"

namespace etcd::pki {

class Tree {
 public:
  enum class Mode : std::uint16_t { kPublic = 0644, kSecret = 0600 };

  // Errors: kLocked if another command uses the directory; those of `files`.
  static Result<Tree> open(base::FileSystem& files, const std::string& directory);

  const std::string& directory() const { return directory_; }
  // The names in the directory itself, also those that save() will create.
  std::set<std::string> names() const;
  // The paths of the files in a folder. It is empty if there is no such folder.
  std::vector<std::string> paths_in(const std::string& folder) const;
  bool has(const std::string& path) const;
  // Errors name the file.
  Result<std::string> read(const std::string& path) const;

  // A file that exists keeps its mode and its owner.
  void write(const std::string& path, std::string bytes, Mode mode = Mode::kPublic);
  // Errors: kExists, so that no key is overwritten.
  Status create_key(const std::string& path, std::string bytes);
  // Moves follow all writes. save() fails rather than replace a file by a move.
  void move(const std::string& from, const std::string& to) { moves_.emplace_back(from, to); }

  // Writes all files under other names, and then renames them in the order of the calls. Durable.
  Status save();

 private:
  struct Write {
    std::string path;
    std::string bytes;
    Mode mode;
  };

  Tree(base::FileSystem& files, std::string directory, std::unique_ptr<base::DirectoryLock> lock)
      : files_(&files), directory_(std::move(directory)), lock_(std::move(lock)) {}
  std::string full(const std::string& path) const { return base::join_path(directory_, path); }
  Status stage(const Write& write) const;
  Status put_staged_in_place() const;

  base::FileSystem* files_;
  std::string directory_;
  std::unique_ptr<base::DirectoryLock> lock_;
  std::vector<Write> writes_;
  std::vector<std::pair<std::string, std::string>> moves_;
};

}  // namespace etcd::pki
