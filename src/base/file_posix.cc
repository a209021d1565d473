#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>

#include "base/disk_of.h"
#include "base/file.h"
#include "base/go_text.h"
#include "base/optional_calls.h"
#include "base/system_call.h"

namespace etcd::base {

namespace {

constexpr mode_t kFileMode = 0600;
constexpr mode_t kFolderMode = 0700;
constexpr int kMapFlags = MAP_SHARED | MAP_NORESERVE;

class PosixMapping : public Mapping {
 public:
  PosixMapping(void* address, std::size_t reserve) : address_(address), reserve_(reserve) {}
  ~PosixMapping() override { ::munmap(address_, reserve_); }
  PosixMapping(const PosixMapping&) = delete;
  PosixMapping& operator=(const PosixMapping&) = delete;

  const char* data() const override { return static_cast<const char*>(address_); }
  std::size_t reserved() const override { return reserve_; }

 private:
  void* address_;
  std::size_t reserve_;
};

// The files of one PosixFileSystem share it. Any thread may call it.
class SpaceFailures {
 public:
  void add(const std::string& path) {
    const dev_t disk = disk_of(path);
    const std::lock_guard lock(mutex_);
    ++by_disk_[disk];
  }
  std::uint64_t count(const std::string& path) {
    const dev_t disk = disk_of(path);
    const std::lock_guard lock(mutex_);
    return by_disk_[disk];
  }

 private:
  std::mutex mutex_;
  std::map<dev_t, std::uint64_t> by_disk_;
};

class PosixFile : public File {
 public:
  PosixFile(int descriptor, std::string path, bool is_writable,
            std::shared_ptr<SpaceFailures> space_failures)
      : descriptor_(descriptor),
        path_(std::move(path)),
        is_writable_(is_writable),
        space_failures_(std::move(space_failures)) {}
  ~PosixFile() override { ::close(descriptor_); }
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;

  Result<std::size_t> pread(std::uint64_t offset, char* out, std::size_t size) override;
  Result<std::size_t> pread_uncached(std::uint64_t offset, char* out, std::size_t size) override;
  Status pwrite(std::uint64_t offset, std::string_view bytes) override;
  Status pwritev(std::uint64_t offset, const std::vector<std::string_view>& pieces) override;
  Status sync_data() override { return done(retry_interrupted([&] { return ::fdatasync(descriptor_); }), "fdatasync"); }
  Status write_back() override { return sync_range(SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER); }
  Status keep_writing_back() override { return sync_range(SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE); }
  void forget_cached(std::uint64_t size) override {
    // To the system, a size of 0 means the whole file.
    if (size > 0 && may_call(OptionalCall::kFadvise))
      ::posix_fadvise(descriptor_, 0, static_cast<off_t>(size), POSIX_FADV_DONTNEED);
  }
  Status sync() override { return done(retry_interrupted([&] { return ::fsync(descriptor_); }), "fsync"); }
  Status truncate(std::uint64_t size) override;
  Status allocate(std::uint64_t size) override;
  Result<std::uint64_t> size() override;
  Status try_lock() override;
  bool is_private() override;
  bool is_open_elsewhere() override { return try_lease() == EAGAIN && grants_leases(); }
  Result<std::unique_ptr<Mapping>> map(std::size_t reserve) override;
  Status map_anew(const Mapping& mapping, std::size_t from) override;
  const std::string& path() const override { return path_; }

 private:
  Status done(int result, const char* call) const {
    if (result < 0) return system_error(call, path_);
    return {};
  }
  // Of the whole file. Where there is no such call, as in sandboxes, it is left to the sync. Any other error may be that of a page that was lost, which no
  // later sync tells of.
  Status sync_range(unsigned flags) {
    if (!may_call(OptionalCall::kSyncFileRange)) return {};
    const int result = retry_interrupted([&] { return ::sync_file_range(descriptor_, 0, 0, flags); });
    if (result < 0 && (errno == ENOSYS || errno == EPERM || errno == ESPIPE)) return {};
    return done(result, "sync_file_range");
  }

  Status failed_write(const char* call) const {
    const Status failed = system_error(call, path_);
    if (failed.error().code == Errc::kNoSpace) space_failures_->add(path_);
    return failed;
  }

  int try_lease() const;
  bool grants_leases();

  int descriptor_;
  std::string path_;
  bool is_writable_;
  std::shared_ptr<SpaceFailures> space_failures_;
  std::optional<bool> grants_leases_;
};

Result<std::size_t> PosixFile::pread(std::uint64_t offset, char* out, std::size_t size) {
  std::size_t got = 0;
  while (got < size) {
    const ssize_t n = retry_interrupted(
        [&] { return ::pread(descriptor_, out + got, size - got, static_cast<off_t>(offset + got)); });
    if (n < 0) return system_error("pread", path_);
    if (n == 0) break;
    got += static_cast<std::size_t>(n);
  }
  return got;
}

// These errors say nothing about the disk: the file system has no direct reads, or the kernel has
// no memory for this one. A bad sector gives ENODATA, EILSEQ or EREMOTEIO as well as EIO.
bool allows_cached_read(int error_number) {
  return error_number == EINVAL || error_number == EOPNOTSUPP || error_number == ENOMEM;
}

// The flag is set on this descriptor for a moment: a second descriptor would look like a copy of
// the file, see is_open_elsewhere(). A file system without O_DIRECT answers EINVAL.
Result<std::size_t> PosixFile::pread_uncached(std::uint64_t offset, char* out, std::size_t size) {
  constexpr std::size_t kAlignment = 4096;
  TRY_ASSIGN(const std::uint64_t file_size, this->size());
  if (offset >= file_size) return 0;
  const std::size_t skipped = offset % kAlignment;
  const std::size_t wanted = skipped + std::min<std::uint64_t>(size, file_size - offset);
  const std::size_t length = (wanted + kAlignment - 1) / kAlignment * kAlignment;
  std::size_t space = length + kAlignment;
  const auto buffer = std::make_unique_for_overwrite<char[]>(space);
  void* aligned = buffer.get();
  char* const begin = static_cast<char*>(std::align(kAlignment, length, aligned, space));
  const int flags = ::fcntl(descriptor_, F_GETFL);
  if (flags < 0 || ::fcntl(descriptor_, F_SETFL, flags | O_DIRECT) != 0)
    return pread(offset, out, size);
  // A read may stop short before a bad sector. Only the next read reports the error.
  std::size_t got = 0;
  ssize_t last = 1;
  while (got < wanted && last > 0) {
    const auto at = static_cast<off_t>(offset - skipped + got);
    last = retry_interrupted([&] { return ::pread(descriptor_, begin + got, length - got, at); });
    if (last > 0) got += static_cast<std::size_t>(last);
  }
  const int error_number = errno;
  TRY(done(::fcntl(descriptor_, F_SETFL, flags), "fcntl"));
  if (last < 0 && allows_cached_read(error_number)) return pread(offset, out, size);
  if (last < 0) return system_error(error_number, "pread", path_);
  const std::size_t count = std::clamp(got, skipped, wanted) - skipped;
  std::memcpy(out, begin + skipped, count);
  return count;
}

Status PosixFile::pwrite(std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t n = retry_interrupted(
        [&] { return ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset)); });
    if (n < 0) return failed_write("pwrite");
    offset += static_cast<std::uint64_t>(n);
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return {};
}

// Drops the first `count` bytes of the pieces from `next` on.
void skip_written(std::vector<iovec>& pieces, std::size_t& next, std::size_t count) {
  while (next < pieces.size() && count >= pieces[next].iov_len) count -= pieces[next++].iov_len;
  if (count == 0) return;
  pieces[next].iov_base = static_cast<char*>(pieces[next].iov_base) + count;
  pieces[next].iov_len -= count;
}

Status PosixFile::pwritev(std::uint64_t offset, const std::vector<std::string_view>& pieces) {
  std::vector<iovec> rest;
  rest.reserve(pieces.size());
  for (std::string_view piece : pieces) {
    if (!piece.empty()) rest.push_back({const_cast<char*>(piece.data()), piece.size()});
  }
  for (std::size_t next = 0; next < rest.size();) {
    const int count = static_cast<int>(std::min<std::size_t>(rest.size() - next, IOV_MAX));
    const ssize_t n =
        retry_interrupted([&] { return ::pwritev(descriptor_, &rest[next], count, static_cast<off_t>(offset)); });
    if (n < 0) return failed_write("pwritev");
    offset += static_cast<std::uint64_t>(n);
    skip_written(rest, next, static_cast<std::size_t>(n));
  }
  return {};
}

Status PosixFile::truncate(std::uint64_t size) {
  return done(retry_interrupted([&] { return ::ftruncate(descriptor_, static_cast<off_t>(size)); }), "ftruncate");
}

Status PosixFile::allocate(std::uint64_t size) {
  TRY_ASSIGN(const std::uint64_t current, this->size());
  if (size <= current) return {};
  // Only what is new: XFS and ZFS want space for all that is asked for, whether or not it has blocks already.
  const auto begin = static_cast<off_t>(current), length = static_cast<off_t>(size - current);
  if (retry_interrupted([&] { return ::fallocate(descriptor_, 0, begin, length); }) == 0) return {};
  return lacks_fallocate(errno) ? truncate(size) : failed_write("fallocate");
}

Result<std::uint64_t> PosixFile::size() {
  struct stat info {};
  if (::fstat(descriptor_, &info) != 0) return system_error("fstat", path_);
  return static_cast<std::uint64_t>(info.st_size);
}

// bbolt takes flock, etcd's WAL an open-file-description lock; the two do not see each other, so we take both.
Status PosixFile::try_lock() {
  if (retry_interrupted([&] {
        return ::flock(descriptor_, (is_writable_ ? LOCK_EX : LOCK_SH) | LOCK_NB);
      }) != 0) {
    if (errno == EWOULDBLOCK) return lock_is_held("flock", path_);
    return system_error("flock", path_);
  }
  struct flock whole_file {};
  whole_file.l_type = is_writable_ ? F_WRLCK : F_RDLCK;
  whole_file.l_whence = SEEK_SET;
  if (retry_interrupted([&] { return ::fcntl(descriptor_, F_OFD_SETLK, &whole_file); }) == 0) return {};
  if (errno == EAGAIN || errno == EACCES) return lock_is_held("fcntl", path_);
  // Some file systems have no such lock; flock holds there.
  if (errno == EINVAL || errno == EOPNOTSUPP || errno == ENOSYS || errno == ENOLCK) return {};
  return system_error("fcntl", path_);
}

// Takes a write lease and releases it at once; returns 0 or the errno. The system grants one only
// to the single user of a file. An open() that comes during the lease sends a signal: SIGURG does
// not end the process, as SIGIO would.
int PosixFile::try_lease() const {
  const bool is_granted = ::fcntl(descriptor_, F_SETSIG, SIGURG) == 0 &&
                          ::fcntl(descriptor_, F_SETLEASE, F_WRLCK) == 0 &&
                          ::fcntl(descriptor_, F_SETLEASE, F_UNLCK) == 0;
  return is_granted ? 0 : errno;
}

// Network file systems refuse a lease unless their server has delegated the file, which says
// nothing about its users here. Others are tried with a file that has no name, and so no users.
bool PosixFile::grants_leases() {
  constexpr std::array<std::uint32_t, 3> kRemote = {NFS_SUPER_MAGIC, 0xff534d42,
                                                    0xfe534d42};  // SMB
  if (grants_leases_) return *grants_leases_;
  struct statfs found {};
  if (::fstatfs(descriptor_, &found) == 0 &&
      std::ranges::count(kRemote, static_cast<std::uint32_t>(found.f_type)) > 0)
    return grants_leases_.emplace(false);
  const int unused = ::open(parent_path(path_).c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, kFileMode);
  if (unused < 0) return true;
  const PosixFile nameless(unused, path_, true, space_failures_);
  return grants_leases_.emplace(nameless.try_lease() != EAGAIN);
}

bool PosixFile::is_private() {
  struct stat info {};
  return ::fstat(descriptor_, &info) == 0 && info.st_nlink == 0 && try_lease() == 0;
}

Result<std::unique_ptr<Mapping>> PosixFile::map(std::size_t reserve) {
  void* address = ::mmap(nullptr, reserve, PROT_READ, kMapFlags, descriptor_, 0);
  if (address == MAP_FAILED) return system_error("mmap", path_);
  return std::unique_ptr<Mapping>(std::make_unique<PosixMapping>(address, reserve));
}

Status PosixFile::map_anew(const Mapping& mapping, std::size_t from) {
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  from = (from + page - 1) / page * page;
  if (from >= mapping.reserved()) return {};
  void* address = ::mmap(const_cast<char*>(mapping.data()) + from, mapping.reserved() - from,
                         PROT_READ, kMapFlags | MAP_FIXED, descriptor_, static_cast<off_t>(from));
  return address == MAP_FAILED ? system_error("mmap", path_) : Status();
}

class PosixFileSystem : public FileSystem {
 public:
  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Status make_directory(const std::string& path) override;
  Status make_directories(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override;
  bool exists(const std::string& path) override;
  Result<std::uint64_t> file_size(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status remove_all(const std::string& path) override;
  Status sync_directory(const std::string& path) override;
  Status link(const std::string& from, const std::string& to) override;
  Result<std::unique_ptr<DirectoryLock>> lock_directory(const std::string& path) override;
  std::uint64_t space_failures(const std::string& path) const override {
    return space_failures_->count(path);
  }

 private:
  const std::shared_ptr<SpaceFailures> space_failures_ = std::make_shared<SpaceFailures>();
};

int open_flags(OpenMode mode) {
  switch (mode) {
    case OpenMode::kRead: return O_RDONLY;
    case OpenMode::kReadWrite: return O_RDWR;
    case OpenMode::kCreate: return O_RDWR | O_CREAT;
    case OpenMode::kCreateNew: return O_RDWR | O_CREAT | O_EXCL;
    case OpenMode::kCreateTruncate: return O_RDWR | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

Result<std::unique_ptr<File>> PosixFileSystem::open(const std::string& path, OpenMode mode) {
  const int descriptor = retry_interrupted([&] { return ::open(path.c_str(), open_flags(mode) | O_CLOEXEC, kFileMode); });
  if (descriptor < 0) return system_error("open", path);
  return std::unique_ptr<File>(
      std::make_unique<PosixFile>(descriptor, path, mode != OpenMode::kRead, space_failures_));
}

Status PosixFileSystem::make_directory(const std::string& path) {
  if (::mkdir(path.c_str(), kFolderMode) != 0) return system_error("mkdir", path);
  return {};
}

Status PosixFileSystem::make_directories(const std::string& path) {
  for (std::size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string level = path.substr(0, slash);
    if (::mkdir(level.c_str(), kFolderMode) != 0 && errno != EEXIST) return system_error("mkdir", level);
  }
  if (::mkdir(path.c_str(), kFolderMode) == 0) return {};
  const int error_number = errno;
  struct stat info {};
  if (error_number == EEXIST && ::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode)) return {};
  return system_error(error_number == EEXIST ? ENOTDIR : error_number, "mkdir", path);
}

Result<std::vector<std::string>> PosixFileSystem::list(const std::string& path) {
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(::opendir(path.c_str()), &::closedir);
  if (!folder) return system_error("opendir", path);
  std::vector<std::string> names;
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(folder.get());
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  if (errno != 0) return system_error("readdir", path);
  std::sort(names.begin(), names.end());
  return names;
}

// Errors count as "exists": otherwise a start would create new data in place of a file that it
// cannot read at the moment.
bool PosixFileSystem::exists(const std::string& path) {
  return ::access(path.c_str(), F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

Result<std::uint64_t> PosixFileSystem::file_size(const std::string& path) {
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return system_error("stat", path);
  return static_cast<std::uint64_t>(info.st_size);
}

Status PosixFileSystem::rename(const std::string& from, const std::string& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return system_error("rename", from);
  return {};
}

Status PosixFileSystem::remove(const std::string& path) {
  if (::remove(path.c_str()) != 0) return system_error("remove", path);
  return {};
}

Status PosixFileSystem::remove_all(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return system_error(error.value(), "remove", path);
  return {};
}

// Whether the call on the folder failed with `error_number` only because the folder is not this
// process's: it may neither read nor write it, or the folder is on a read-only file system without
// fsync. Then other processes have created all files in it, and made them durable.
bool belongs_to_others(int error_number, const std::string& path) {
  if (error_number != EACCES && error_number != EINVAL) return false;
  return ::access(path.c_str(), W_OK) != 0 && (errno == EACCES || errno == EROFS);
}

Status PosixFileSystem::sync_directory(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const char* const call = descriptor < 0 ? "open" : "fsync";
  const int result = descriptor < 0 ? -1 : retry_interrupted([&] { return ::fsync(descriptor); });
  const int error_number = errno;
  if (descriptor >= 0) ::close(descriptor);
  if (result == 0 || belongs_to_others(error_number, path)) return {};
  return system_error(error_number, call, path);
}

bool is_same_file(const struct stat& one, const std::string& path) {
  struct stat other {};
  return ::stat(path.c_str(), &other) == 0 && one.st_dev == other.st_dev &&
         one.st_ino == other.st_ino;
}

Status PosixFileSystem::link(const std::string& from, const std::string& to) {
  if (::link(from.c_str(), to.c_str()) == 0) return {};
  const int error_number = errno;
  struct stat info {};
  if (error_number == EEXIST && ::stat(from.c_str(), &info) == 0 && is_same_file(info, to))
    return {};
  const bool is_unsupported = error_number == EPERM || error_number == EOPNOTSUPP ||
                              error_number == ENOSYS || error_number == EMLINK ||
                              error_number == ENOSPC;  // tmpfs counts links as inodes
  if (!is_unsupported) return system_error(error_number, "link", from);
  return fail(Error{Errc::kUnsupported, "link " + from + ": " + error_text(error_number), from,
                    error_number});
}

class PosixDirectoryLock : public DirectoryLock {
 public:
  PosixDirectoryLock(int descriptor, std::string path)
      : descriptor_(descriptor), path_(std::move(path)) {}
  ~PosixDirectoryLock() override { ::close(descriptor_); }
  PosixDirectoryLock(const PosixDirectoryLock&) = delete;
  PosixDirectoryLock& operator=(const PosixDirectoryLock&) = delete;

  bool is_current() const override {
    struct stat info {};
    return ::fstat(descriptor_, &info) == 0 && is_same_file(info, path_);
  }

 private:
  int descriptor_;
  std::string path_;
};

Result<std::unique_ptr<DirectoryLock>> PosixFileSystem::lock_directory(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return system_error("open", path);
  std::unique_ptr<DirectoryLock> lock = std::make_unique<PosixDirectoryLock>(descriptor, path);
  const int result = retry_interrupted([&] { return ::flock(descriptor, LOCK_EX | LOCK_NB); });
  if (result != 0 && errno == EWOULDBLOCK) return lock_is_held("flock", path);
  return lock;
}

}  // namespace

std::unique_ptr<FileSystem> posix_file_system() { return std::make_unique<PosixFileSystem>(); }

}  // namespace etcd::base
