#include "server/allocator.h"

#include <cerrno>
#include <string>

#include "base/go_text.h"

// Its address is null in programs without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* new_value, std::size_t new_size);

namespace etcd::server {

Status set_allocator_control(const char* name, void* value, std::size_t size) {
  const int error = &mallctl == nullptr ? ENOENT : mallctl(name, nullptr, nullptr, value, size);
  if (error == 0) return {};
  if (error == ENOENT) return fail(Errc::kUnsupported, std::string(name) + " does not exist");
  return fail(Errc::kIo, std::string(name) + ": " + base::error_text(error));
}

// The statistics are those of the last change of the epoch.
std::int64_t allocator_resident_bytes() {
  std::uint64_t epoch = 1;
  if (!set_allocator_control("epoch", &epoch, sizeof epoch)) return 0;
  std::size_t bytes = 0;
  std::size_t size = sizeof bytes;
  (void)mallctl("stats.resident", &bytes, &size, nullptr, 0);
  return static_cast<std::int64_t>(bytes);
}

}  // namespace etcd::server
