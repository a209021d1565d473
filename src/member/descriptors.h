// File descriptors of this process: the limit on them, and how many of them those who connect may have.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/log.h"

namespace etcd::member {

// Kept for the files, the other members and the listeners, as in etcd: a client must not be able to take what the next segment of the log needs.
inline constexpr std::uint64_t kReservedDescriptors = 150;

// Lets the process have as many as the system allows it, as Go's runtime does: the limit that it starts with is often 1,024. Returns the limit then in
// force. Call before there are threads.
std::uint64_t raise_descriptor_limit();

// How many connections may be open under a limit. Each kind of port has its own: who fills one leaves the others theirs.
struct ConnectionLimits {
  std::size_t clients = 0;   // 0: the limit is too low for any
  std::size_t members = 0;   // on the peer port; each has about ten
  std::size_t monitors = 0;  // on --listen-metrics-urls
};
ConnectionLimits connections_under(std::uint64_t descriptor_limit);

// Warns every ten minutes while four fifths of the limit are used, as etcd does.
// Owner: one stage thread.
class DescriptorWatch {
 public:
  explicit DescriptorWatch(base::Logger& logger) : logger_(logger) {}
  // Returns when to call again.
  std::int64_t step(std::int64_t now_ns);

 private:
  base::Logger& logger_;
  std::int64_t next_ns_ = 0;
};
void warn_of_many_descriptors(std::uint64_t used, std::uint64_t limit, base::Logger& logger);

}  // namespace etcd::member
