#include "base/holes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <vector>

#include "base/system_call.h"
#include "base/volume.h"

namespace etcd::base {

namespace {

struct Hole {
  off_t offset = 0;
  off_t length = 0;
};

std::vector<Hole> find_holes(int descriptor, off_t size) {
  std::vector<Hole> holes;
  for (off_t end = 0; end < size;) {
    const off_t begin = ::lseek(descriptor, end, SEEK_HOLE);
    if (begin < 0 || begin >= size) break;
    end = ::lseek(descriptor, begin, SEEK_DATA);
    if (end <= begin) end = size;  // No data follows.
    holes.push_back({.offset = begin, .length = end - begin});
  }
  return holes;
}

Status allocate_holes_of(int descriptor, const std::string& path) {
  struct stat file {};
  if (::fstat(descriptor, &file) != 0) return system_error("fstat", path);
  // To lseek, allocated space that was never written is a hole, too.
  if (file.st_blocks * S_BLKSIZE >= file.st_size) return {};
  const std::vector<Hole> holes = find_holes(descriptor, file.st_size);

  // A failed fallocate keeps what it got, which would be all free space.
  std::uint64_t bytes = 0;
  for (const Hole& hole : holes) bytes += static_cast<std::uint64_t>(hole.length);
  if (bytes > free_bytes_in(parent_path(path))) return system_error(ENOSPC, "fallocate", path);

  for (const Hole& hole : holes) {
    const int result = retry_interrupted(
        [&] { return ::fallocate(descriptor, FALLOC_FL_KEEP_SIZE, hole.offset, hole.length); });
    if (result != 0) return lacks_fallocate(errno) ? Status() : system_error("fallocate", path);
  }
  return {};
}

}  // namespace

Status allocate_holes(const std::string& path) {
  const int descriptor = ::open(path.c_str(), O_RDWR | O_CLOEXEC);
  if (descriptor < 0) return system_error("open", path);
  Status allocated = allocate_holes_of(descriptor, path);
  ::close(descriptor);
  return allocated;
}

}  // namespace etcd::base
