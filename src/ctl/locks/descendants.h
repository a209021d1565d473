// Finds the processes that this one has started, directly or through others.
#pragma once

#include <sys/types.h>

#include <vector>

namespace etcd::ctl {

// Returns parents before their children. Empty if /proc is missing or shows another PID namespace.
std::vector<pid_t> list_descendants();

}  // namespace etcd::ctl
