// Points in time as texts, from nanoseconds since 1970.
#pragma once

#include <cstdint>
#include <string>

namespace etcd::base {

// "2026-01-02T03:04:05.123456Z".
std::string utc_time(std::int64_t wall_ns);
// The same in the time zone of the host (TZ, else /etc/localtime):
// "2026-01-02T08:34:05.123456+0530".
std::string host_time(std::int64_t wall_ns);

}  // namespace etcd::base
