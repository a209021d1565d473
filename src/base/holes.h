// Gives a sparse file the blocks that it lacks.
#pragma once

#include <string>

#include "base/result.h"

namespace etcd::base {

// Allocates the holes of the file, so that a write into them cannot meet a full disk. Its content
// and size stay. kNoSpace, and nothing is allocated, if the holes exceed the free space. Does
// nothing where the file system cannot allocate.
Status allocate_holes(const std::string& path);

}  // namespace etcd::base
