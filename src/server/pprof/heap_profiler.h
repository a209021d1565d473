// Heap profiles from jemalloc, which records one allocation in about 512 KiB, as Go's runtime does.
//
// The program must start jemalloc with `prof:true,prof_active:false` (server/main.cc). The profile
// has the memory that is in use and was allocated after start_heap_sampling(). It does not include
// the mapped db.
#pragma once

#include <string_view>

#include "base/result.h"
#include "server/pprof/profile.h"

namespace etcd::server::pprof {

// Errors: kUnsupported if the program has no jemalloc with a profiler, as with sanitizers.
Status start_heap_sampling();
// Errors: the same; kIo; those of parse_heap_dump().
Result<Profile> heap_profile();
// Makes each stack begin with the function that called malloc() or operator new.
void drop_allocator_frames(Profile& profile, const Symbols& symbols);

// Reads jemalloc's format heap_v2, and scales the samples up to estimates of all allocations.
// Errors: kCorrupt.
Result<Profile> parse_heap_dump(std::string_view dump);

}  // namespace etcd::server::pprof
