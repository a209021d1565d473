// The memory and the cores that the system allows this process, and the memory that it has.
//
// Limits of control groups (v1 and v2) are read below /sys/fs/cgroup, from the process's own group
// up to the root. A file that is missing or not understood sets no limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace etcd::base {

struct CgroupLimits {
  std::optional<std::int64_t> memory_bytes;
  std::optional<unsigned> cores;  // The CPU quota, rounded up.
};
// `root` is put before /proc and /sys.
CgroupLimits read_cgroup_limits(const std::string& root = {});

// Returns the lowest of the container's limit, RLIMIT_DATA and the machine's memory.
std::int64_t usable_memory_bytes();
// Returns GOMAXPROCS, if it is a positive decimal number of 32 bits, as Go's runtime demands.
std::optional<unsigned> cores_in_environment();
// Returns that number. Without it, returns the lower of the container's quota and the cores on
// which the process may run.
unsigned usable_cores();
// Returns the resident memory that no file backs: RssAnon. Returns nothing without /proc, and under
// gVisor, which does not tell it from mapped files.
std::optional<std::int64_t> private_memory_bytes();
// Returns what the process's own group (v2) is charged for beside private pages, and the kernel
// cannot reclaim: sockets, files in a tmpfs, page tables and the like.
std::int64_t cgroup_kernel_bytes(const std::string& root = {});
// Returns the bytes in the kernel's buffers of the process's sockets, or 0 without /proc. It takes
// a system call for each descriptor.
std::int64_t socket_buffer_bytes();

}  // namespace etcd::base
