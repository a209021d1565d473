// The controls of jemalloc. A program without it has none.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/result.h"

namespace etcd::server {

// Sets the control `name` to the bytes of `value`, or triggers it if `value` is null.
// Errors: kUnsupported if there is no such control; kIo.
Status set_allocator_control(const char* name, void* value = nullptr, std::size_t size = 0);
// Returns the memory that the allocator holds, or 0 if that is unknown.
std::int64_t allocator_resident_bytes();

}  // namespace etcd::server
