#include "base/process_limits.h"

#include <linux/sock_diag.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <limits>
#include <string_view>
#include <thread>
#include <vector>

#include "base/whole_number.h"

namespace etcd::base {

namespace {

// Returns the leading numbers of a file that are above 0. "max" and "-1" stand for no limit.
std::vector<std::int64_t> positive_numbers_in(const std::string& path) {
  std::ifstream file(path);
  std::vector<std::int64_t> numbers;
  for (std::string word; file >> word;) {
    const std::int64_t number = whole_number<std::int64_t>(word).value_or(0);
    if (number <= 0) break;
    numbers.push_back(number);
  }
  return numbers;
}

// Adds up some of the lines of a memory.stat, such as "sock 4096".
std::int64_t sum_of_statistics(const std::string& path,
                               std::initializer_list<std::string_view> names) {
  constexpr std::int64_t kMaxValue = std::int64_t{1} << 56;  // v1 writes 2^63 for no limit.
  std::ifstream file(path);
  std::int64_t sum = 0;
  for (std::string name, value; file >> name >> value && sum < kMaxValue;) {
    if (std::ranges::count(names, name) > 0)
      sum += std::clamp<std::int64_t>(whole_number<std::int64_t>(value).value_or(0), 0, kMaxValue);
  }
  return sum;
}

// Returns the directories of the process's group and of its parents, in that order. An empty
// `controller` means v2. In a container, the root may be the container's own group. Then the
// group's name begins with parts that are not mounted.
std::vector<std::string> cgroup_directories(const std::string& root,
                                            const std::string& controller) {
  std::string group;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // "4:cpu,cpuacct:/kubepods/pod1"
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    if (controllers.find("," + controller + ",") != std::string::npos)
      group = line.substr(second + 1);
  }
  const std::string mount = root + "/sys/fs/cgroup/" + controller;
  for (std::error_code unknown; !group.empty() && !std::filesystem::exists(mount + group, unknown);)
    group.erase(0, group.find('/', 1));
  std::vector<std::string> directories;
  for (; group.size() > 1 && group.starts_with('/'); group.resize(group.rfind('/')))
    directories.push_back(mount + group);
  directories.push_back(mount);
  return directories;
}

template <typename Number>
void lower_limit(std::optional<Number>& limit, Number to) {
  limit = std::min(limit.value_or(to), to);
}

void read_memory_limit(const std::string& path, CgroupLimits& limits) {
  const std::vector<std::int64_t> numbers = positive_numbers_in(path);
  if (!numbers.empty()) lower_limit(limits.memory_bytes, numbers.front());
}

void note_cpu_quota(const std::vector<std::int64_t>& quota_and_period, CgroupLimits& limits) {
  if (quota_and_period.size() != 2) return;
  const std::int64_t cores = (quota_and_period[0] - 1) / quota_and_period[1] + 1;
  lower_limit(limits.cores, static_cast<unsigned>(std::min<std::int64_t>(cores, CPU_SETSIZE)));
}

}  // namespace

CgroupLimits read_cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  for (const std::string& directory : cgroup_directories(root, "")) {
    read_memory_limit(directory + "/memory.max", limits);
    read_memory_limit(directory + "/memory.high", limits);
    note_cpu_quota(positive_numbers_in(directory + "/cpu.max"), limits);
  }
  for (const std::string& directory : cgroup_directories(root, "memory")) {
    read_memory_limit(directory + "/memory.limit_in_bytes", limits);
    // This one covers the parents outside a container.
    const auto above = sum_of_statistics(directory + "/memory.stat", {"hierarchical_memory_limit"});
    if (above > 0) lower_limit(limits.memory_bytes, above);
  }
  for (const std::string& directory : cgroup_directories(root, "cpu")) {
    std::vector<std::int64_t> numbers = positive_numbers_in(directory + "/cpu.cfs_quota_us");
    for (const std::int64_t period : positive_numbers_in(directory + "/cpu.cfs_period_us"))
      numbers.push_back(period);
    note_cpu_quota(numbers, limits);
  }
  return limits;
}

std::int64_t usable_memory_bytes() {
  std::optional<std::int64_t> bytes = read_cgroup_limits().memory_bytes;
  if (const std::int64_t pages = ::sysconf(_SC_PHYS_PAGES); pages > 0)
    lower_limit(bytes, pages * ::sysconf(_SC_PAGESIZE));
  constexpr std::int64_t kAny = std::numeric_limits<std::int64_t>::max();
  if (rlimit data{}; ::getrlimit(RLIMIT_DATA, &data) == 0 && data.rlim_cur < rlim_t{kAny})
    lower_limit(bytes, static_cast<std::int64_t>(data.rlim_cur));
  return bytes.value_or(kAny);
}

std::optional<unsigned> cores_in_environment() {
  const char* const variable = std::getenv("GOMAXPROCS");
  const auto cores = whole_number<std::int32_t>(variable != nullptr ? variable : "").value_or(0);
  if (cores <= 0) return std::nullopt;
  return static_cast<unsigned>(cores);
}

unsigned usable_cores() {
  if (const std::optional<unsigned> given = cores_in_environment()) return *given;
  std::optional<unsigned> cores = read_cgroup_limits().cores;
  cpu_set_t set;
  CPU_ZERO(&set);
  const bool has_set = ::sched_getaffinity(0, sizeof set, &set) == 0;
  lower_limit(cores, has_set ? static_cast<unsigned>(CPU_COUNT(&set))
                             : std::thread::hardware_concurrency());
  return std::max(cores.value_or(1), 1U);
}

std::optional<std::int64_t> private_memory_bytes() {
  std::int64_t size = 0;
  std::int64_t resident = 0;
  std::int64_t shared = 0;
  std::ifstream("/proc/self/statm") >> size >> resident >> shared;
  if (shared == 0) return std::nullopt;  // On Linux, the program's own file is shared.
  return (resident - shared) * ::sysconf(_SC_PAGESIZE);
}

std::int64_t cgroup_kernel_bytes(const std::string& root) {
  const std::string own_group = cgroup_directories(root, "").front();
  return sum_of_statistics(own_group + "/memory.stat",
                           {"sock", "shmem", "kernel_stack", "pagetables", "slab_unreclaimable"});
}

// Another thread may close a descriptor meanwhile, or open another with its number. Both are
// harmless for a question.
std::int64_t socket_buffer_bytes() {
  int descriptors = 0;
  std::ifstream status("/proc/self/status");
  for (std::string word; status >> word;) {
    if (word == "FDSize:") status >> descriptors;
  }
  std::int64_t sum = 0;
  for (int fd = 0; fd < descriptors; ++fd) {
    std::array<std::uint32_t, SK_MEMINFO_VARS> info{};
    socklen_t length = sizeof info;
    if (::getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info.data(), &length) != 0) continue;
    for (const std::size_t part :
         {SK_MEMINFO_RMEM_ALLOC, SK_MEMINFO_FWD_ALLOC, SK_MEMINFO_WMEM_QUEUED})
      sum += static_cast<std::int32_t>(info[part]);  // What is set aside may be negative.
  }
  return std::max<std::int64_t>(sum, 0);
}

}  // namespace etcd::base
