// Progress: long operations call it between their steps.
#pragma once

#include <cstdint>
#include <functional>

#include "base/result.h"

namespace etcd::restore {

// Gets the number of processed bytes; `total` is 0 if unknown. If it returns an error, as after
// Ctrl-C, the operation removes its unfinished files and returns that error.
using Progress = std::function<Status(std::uint64_t done, std::uint64_t total)>;

}  // namespace etcd::restore
