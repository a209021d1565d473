#include "pki/tree.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/go_text.h"
#include "base/whole_file.h"

namespace etcd::pki {

namespace {

constexpr const char* kStagingFolder = ".unfinished";
constexpr std::uint64_t kMaxFileBytes = 16 << 20;

std::string staged(const std::string& path) {
  return base::join_path(kStagingFolder, path);
}

std::string first_part(const std::string& path) {
  return path.substr(0, path.find('/'));
}

tl::unexpected<Error> system_failure(const std::string& what) {
  return fail(Errc::kIo, what + ": " + base::error_text(errno));
}

// A rename would replace the link, and leave the file that is in use as it is.
Status refuse_link(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_symlink(path, ignored)) return {};
  return fail(Errc::kInvalid, path + " is a symbolic link; replace it with a copy of its target");
}

}  // namespace

Result<Tree> Tree::open(base::FileSystem& files, const std::string& directory) {
  TRY(files.list(directory));
  auto lock = files.lock_directory(directory);
  if (!lock && lock.error().code == Errc::kLocked)
    return fail(Errc::kLocked, "another command is using " + directory);
  TRY_ASSIGN(auto held, std::move(lock));
  return Tree(files, directory, std::move(held));
}

std::set<std::string> Tree::names() const {
  const auto stored = files_->list(directory_).value_or(std::vector<std::string>());
  std::set<std::string> all(stored.begin(), stored.end());
  for (const Write& write : writes_) all.insert(first_part(write.path));
  all.erase(kStagingFolder);
  return all;
}

std::vector<std::string> Tree::paths_in(const std::string& folder) const {
  std::set<std::string> all;
  for (const std::string& name : files_->list(full(folder)).value_or(std::vector<std::string>()))
    all.insert(folder + '/' + name);
  for (const Write& write : writes_) {
    if (write.path.starts_with(folder + '/')) all.insert(write.path);
  }
  return {all.begin(), all.end()};
}

bool Tree::has(const std::string& path) const {
  return files_->exists(full(path)) || std::ranges::any_of(writes_, [&](const Write& write) {
           return write.path == path || first_part(write.path) == path;
         });
}

Result<std::string> Tree::read(const std::string& path) const {
  const auto written = std::ranges::find(writes_, path, &Write::path);
  if (written != writes_.end()) return written->bytes;
  return base::read_whole_file(*files_, full(path), kMaxFileBytes);
}

void Tree::write(const std::string& path, std::string bytes, Mode mode) {
  if (read(path) == bytes) return;
  std::erase_if(writes_, [&](const Write& earlier) { return earlier.path == path; });
  writes_.push_back({path, std::move(bytes), mode});
}

Status Tree::create_key(const std::string& path, std::string bytes) {
  if (has(path)) return fail(Errc::kExists, full(path) + " exists already");
  write(path, std::move(bytes), Mode::kSecret);
  return {};
}

Status Tree::stage(const Write& write) const {
  const std::string place = full(write.path);
  TRY(refuse_link(place));
  const std::string folder = base::parent_path(place);
  if (files_->exists(folder) && ::access(folder.c_str(), W_OK) != 0)
    return system_failure("cannot write to " + folder);
  const std::string path = full(staged(write.path));
  TRY(files_->make_directories(base::parent_path(path)));
  TRY_ASSIGN(const auto file, files_->open(path, base::OpenMode::kCreateNew));
  TRY(file->pwrite(0, write.bytes));
  struct stat old {};
  const bool replaces = ::stat(place.c_str(), &old) == 0;
  if (replaces && ::chown(path.c_str(), old.st_uid, old.st_gid) != 0)
    return system_failure("cannot keep the owner of " + place);
  if (::chmod(path.c_str(), replaces ? old.st_mode & 0777 : static_cast<mode_t>(write.mode)) != 0)
    return system_failure("chmod " + path);
  TRY(file->sync());
  return files_->sync_directory(base::parent_path(path));
}

// A new folder arrives whole, with its first file.
Status Tree::put_staged_in_place() const {
  const auto rename_durably = [&](const std::string& from, const std::string& to) -> Status {
    TRY(files_->rename(full(from), full(to)));
    return files_->sync_directory(base::parent_path(full(to)));
  };
  for (const Write& write : writes_) {
    const std::string top = first_part(write.path);
    const std::string& path = files_->exists(full(top)) ? write.path : top;
    if (files_->exists(full(staged(path)))) TRY(rename_durably(staged(path), path));
  }
  for (const auto& [from, to] : moves_) {
    if (files_->exists(full(to))) return fail(Errc::kExists, full(to) + " exists already");
    TRY(files_->make_directories(base::parent_path(full(to))));
    TRY(rename_durably(from, to));
  }
  return files_->sync_directory(directory_);
}

Status Tree::save() {
  for (const auto& [from, to] : moves_) TRY(refuse_link(full(from)));
  TRY(files_->remove_all(full(kStagingFolder)));
  Status saved;
  for (auto write = writes_.begin(); saved && write != writes_.end(); ++write)
    saved = stage(*write);
  if (saved) saved = put_staged_in_place();
  const Status removed = files_->remove_all(full(kStagingFolder));
  return saved ? removed : saved;
}

}  // namespace etcd::pki
