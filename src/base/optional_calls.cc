#include "base/optional_calls.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/refused_calls.h"

namespace etcd::base {

namespace {

struct CallTrial {
  RefusedCall if_refused;
  bool (*reaches_kernel)();  // The kernel rejects a bad descriptor, but a filter answers before.
};

// The index is the OptionalCall.
constexpr std::array<CallTrial, 6> kCallTrials = {{
    {{"fadvise64", "snapshots and copies push the database out of the page cache"},
     [] { return ::posix_fadvise(-1, 0, 0, POSIX_FADV_DONTNEED) == EBADF; }},
    {{"getrusage", "a read of data that is not in memory may delay other clients"},
     [] {
       rusage usage{};
       return ::getrusage(RUSAGE_SELF, &usage) == 0;
     }},
    {{"memfd_create", "the member exits instead of restarting itself, and has no heap profile"},
     [] { return ::memfd_create("trial", MFD_CLOEXEC) >= 0; }},
    {{"mincore", "a read of data that is not in memory delays other clients"},
     [] {
       unsigned char state = 0;
       return ::mincore(nullptr, 0, &state) == 0;
     }},
    {{"setpriority", "handshakes, passwords and the archive compete with requests for the CPU"},
     [] { return ::setpriority(PRIO_PROCESS, 0, ::getpriority(PRIO_PROCESS, 0)) == 0; }},
    {{"sync_file_range", "large writes to the disk delay the syncs of the WAL"},
     [] { return ::sync_file_range(-1, 0, 0, 0) != 0 && errno == EBADF; }},
}};

bool all_reach_kernel() {
  return std::ranges::all_of(kCallTrials, [](const auto& trial) { return trial.reaches_kernel(); });
}

// One child process is enough if no call is refused.
std::array<bool, kCallTrials.size()> try_optional_calls() {
  const bool allows_all = passes_filter(all_reach_kernel);
  std::array<bool, kCallTrials.size()> allowed{};
  for (std::size_t i = 0; i < allowed.size(); ++i)
    allowed[i] = allows_all || passes_filter(kCallTrials[i].reaches_kernel);
  return allowed;
}

}  // namespace

bool may_call(OptionalCall call) {
  static const auto allowed = try_optional_calls();
  return allowed[static_cast<std::size_t>(call)];
}

std::vector<RefusedCall> refused_optional_calls() {
  std::vector<RefusedCall> refused;
  for (std::size_t i = 0; i < kCallTrials.size(); ++i) {
    if (!may_call(static_cast<OptionalCall>(i))) refused.push_back(kCallTrials[i].if_refused);
  }
  return refused;
}

}  // namespace etcd::base
