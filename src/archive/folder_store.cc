#include "archive/folder_store.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <system_error>

#include "base/new_folders.h"
#include "base/whole_file.h"

namespace etcd::archive {

namespace {

constexpr std::string_view kUnfinishedObject = ".tmp";
constexpr std::string_view kLostAndFound = "lost+found";  // of a whole disk, for root's eyes only

bool is_unfinished(const StoredObject& file) {
  return file.name.ends_with(kUnfinishedObject);
}

}  // namespace

Status FolderStore::check_usable() {
  if (is_stopped_.load()) return fail(Errc::kStopped, "the archive is closed");
  if (mount_) TRY(mount_->check());
  return {};
}

std::string FolderStore::path_of(const std::string& name) const {
  return base::join_path(folder_, name);
}

Status FolderStore::write_unfinished(const std::string& path, std::string_view content) {
  TRY_ASSIGN(const auto file, files_.open(path, base::OpenMode::kCreateTruncate));
  TRY(file->pwrite(0, content));
  return file->sync();
}

Status FolderStore::put(const std::string& name, std::string_view content) {
  TRY(check_usable());
  const std::string path = path_of(name);
  const std::string unfinished = path + std::string(kUnfinishedObject);
  const std::string parent = base::parent_path(path);
  TRY(base::make_durable_folder(files_, parent));
  const Status written = write_unfinished(unfinished, content);
  if (!written) {
    (void)files_.remove(unfinished);  // a full disk gets its space back
    return written;
  }
  TRY(files_.rename(unfinished, path));
  return files_.sync_directory(parent);
}

Result<std::string> FolderStore::get(const std::string& name) {
  TRY(check_usable());
  return base::read_whole_file(files_, path_of(name));
}

Result<std::string> FolderStore::get_range(const std::string& name, ByteRange range) {
  TRY(check_usable());
  TRY_ASSIGN(const auto file, files_.open(path_of(name), base::OpenMode::kRead));
  std::string bytes(range.size, '\0');
  TRY_ASSIGN(const std::size_t size, file->pread(range.offset, bytes.data(), bytes.size()));
  bytes.resize(size);
  return bytes;
}

// `folder` is relative, and empty or with a slash at the end. What vanishes meanwhile is left out.
Status FolderStore::list_below(const std::string& folder, std::vector<StoredObject>& objects) {
  TRY_ASSIGN(const auto names, files_.list(path_of(folder)));
  for (const std::string& name : names) {
    if (name == kLostAndFound) continue;
    const std::string path = folder + name;
    const Status below = list_below(path + "/", objects);
    if (below || below.error().code == Errc::kNotExist) continue;
    // Only a folder exists with a slash after its name. An error must not hide its objects.
    if (files_.exists(path_of(path + "/"))) return below;
    const auto size = files_.file_size(path_of(path));
    if (!size && size.error().code != Errc::kNotExist) return fail(size.error());
    if (size) objects.push_back({path, *size, changed_ms_(path_of(path))});
  }
  return {};
}

Result<std::vector<StoredObject>> FolderStore::list_with_unfinished(const std::string& prefix) {
  TRY(check_usable());
  std::vector<StoredObject> objects;
  const Status listed = list_below(prefix.substr(0, prefix.rfind('/') + 1), objects);
  if (!listed && listed.error().code != Errc::kNotExist) return fail(listed.error());
  std::erase_if(objects, [&](const StoredObject& one) { return !one.name.starts_with(prefix); });
  std::ranges::sort(objects, {}, &StoredObject::name);
  return objects;
}

Result<std::vector<StoredObject>> FolderStore::list(const std::string& prefix) {
  TRY_ASSIGN(std::vector<StoredObject> objects, list_with_unfinished(prefix));
  std::erase_if(objects, is_unfinished);
  return objects;
}

Status FolderStore::remove_unfinished(const std::string& prefix, std::int64_t before_ms) {
  TRY_ASSIGN(const std::vector<StoredObject> files, list_with_unfinished(prefix));
  for (const StoredObject& file : files) {
    if (is_unfinished(file) && file.time_ms < before_ms) TRY(remove(file.name));
  }
  return {};
}

// A folder goes with the last object in it.
Status FolderStore::remove(const std::string& name) {
  TRY(check_usable());
  const Status removed = files_.remove(path_of(name));
  if (!removed && removed.error().code != Errc::kNotExist) return removed;
  for (std::size_t slash = name.rfind('/'); slash != std::string::npos && slash > 0;
       slash = name.rfind('/', slash - 1)) {
    const std::string parent = path_of(name.substr(0, slash));
    const auto others = files_.list(parent);
    if (!others || !others->empty() || !files_.remove(parent)) break;
  }
  return {};
}

std::int64_t file_changed_ms(const std::string& path) {
  using namespace std::chrono;
  std::error_code error;
  const auto changed = std::filesystem::last_write_time(path, error);
  if (error) return 0;
  return duration_cast<milliseconds>(file_clock::to_sys(changed).time_since_epoch()).count();
}

}  // namespace etcd::archive
