#include "archive/mount_guard.h"

#include <mntent.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

namespace etcd::archive {

namespace {

std::string normal_path(const std::filesystem::path& path) {
  std::string normal = path.lexically_normal();
  if (normal.size() > 1 && normal.ends_with('/')) normal.pop_back();
  return normal;
}

std::string normal_absolute_path(const std::string& path) {
  std::error_code error;  // The working directory may have been removed.
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : normal_path(absolute);
}

}  // namespace

MountGuard::MountGuard(const std::string& folder, MountPointOf mount_point_of)
    : folder_(normal_absolute_path(folder)), mount_point_of_(std::move(mount_point_of)) {}

void MountGuard::deepen(std::string& known, const std::string& point) {
  std::string normal = normal_path(point);
  if (!(folder_ + "/").starts_with(normal + "/")) return;
  const std::lock_guard lock(mutex_);
  if (normal.size() > known.size()) known = std::move(normal);
}

void MountGuard::expect(const std::string& point) {
  deepen(expected_, point);
}

void MountGuard::confirm(const std::string& point) {
  expect(point);
  deepen(confirmed_, point);
}

// A bind mount may lie on the disk of its parent, and then looks like a missing mount.
void MountGuard::expect_entries_of(const std::string& table) {
  std::FILE* const file = ::setmntent(table.c_str(), "re");
  if (file == nullptr) return;
  std::array<char, 8192> line{};
  for (mntent entry{}; ::getmntent_r(file, &entry, line.data(), line.size()) != nullptr;) {
    if (::hasmntopt(&entry, "bind") == nullptr && ::hasmntopt(&entry, "rbind") == nullptr)
      expect(entry.mnt_dir);
  }
  ::endmntent(file);
}

Result<std::string> MountGuard::check() {
  std::unique_lock lock(mutex_);
  const std::string expected = expected_;
  lock.unlock();
  std::string found = mount_point_of_(folder_);
  if (found.size() < expected.size()) {
    return fail(Errc::kIo, "the archive's disk is not mounted at " + expected +
                               "; mount it, or put the archive in another directory");
  }
  expect(found);
  return found;
}

std::string MountGuard::confirmed() const {
  const std::lock_guard lock(mutex_);
  return confirmed_;
}

}  // namespace etcd::archive
