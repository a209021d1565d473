#include "member/descriptors.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <limits>

#include "api/metrics/process_stats.h"

namespace etcd::member {

namespace {

// glibc makes the newer call, prlimit64, which a sandbox may refuse: then the older one, where the
// machine has it.
bool get_limit(rlimit& limit) {
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) return true;
#ifdef SYS_getrlimit
  return ::syscall(SYS_getrlimit, RLIMIT_NOFILE, &limit) == 0;
#else
  return false;
#endif
}

bool set_limit(const rlimit& limit) {
  if (::setrlimit(RLIMIT_NOFILE, &limit) == 0) return true;
#ifdef SYS_setrlimit
  return ::syscall(SYS_setrlimit, RLIMIT_NOFILE, &limit) == 0;
#else
  return false;
#endif
}

}  // namespace

std::uint64_t raise_descriptor_limit() {
  constexpr std::uint64_t kUsual = 1024;  // what most processes begin with
  rlimit limit{};
  if (!get_limit(limit)) return kUsual;
  rlimit raised = limit;
  raised.rlim_cur = limit.rlim_max;
  return set_limit(raised) ? raised.rlim_cur : limit.rlim_cur;
}

ConnectionLimits connections_under(std::uint64_t descriptor_limit) {
  if (descriptor_limit <= kReservedDescriptors) return {};
  const std::size_t all = std::min<std::uint64_t>(descriptor_limit - kReservedDescriptors, std::numeric_limits<std::int32_t>::max());
  const std::size_t aside = std::max(std::min<std::size_t>(all / 8, 256), all / 64);
  const std::size_t at_least_one = std::max<std::size_t>(aside, 1);
  return {.clients = all - 2 * aside, .members = at_least_one, .monitors = at_least_one};
}

void warn_of_many_descriptors(std::uint64_t used, std::uint64_t limit, base::Logger& logger) {
  if (used < limit / 5 * 4) return;
  logger.warn("80% of file descriptors are used", {{"used", used}, {"limit", limit}});
}

std::int64_t DescriptorWatch::step(std::int64_t now_ns) {
  constexpr std::int64_t kIntervalNs = 600'000'000'000;
  if (now_ns < next_ns_) return next_ns_;
  const api::ProcessStats stats = api::read_process_stats();
  warn_of_many_descriptors(static_cast<std::uint64_t>(stats.open_descriptors),
                           static_cast<std::uint64_t>(stats.descriptor_limit), logger_);
  return next_ns_ = now_ns + kIntervalNs;
}

}  // namespace etcd::member
