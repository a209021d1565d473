// Rest: what the writer does between two pieces of a commit's work on the disk. Megabytes that are
// written at once hold up all other syncs on that disk, such as those of the WAL.
#pragma once

#include <functional>

namespace etcd::bolt {

// If it is empty, the work is done in one piece.
using Rest = std::function<void()>;

}  // namespace etcd::bolt
