// The system calls that the programs can do without, and that Go's etcd does not make.
//
// A unit that was written for Go's etcd may end the process at any of them. So the first question
// tries them all in a child process (refused_calls.h), and callers leave out those that are
// refused.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace etcd::base {

enum class OptionalCall : std::uint8_t {
  kFadvise,
  kGetrusage,
  kMemfdCreate,
  kMincore,
  kSetpriority,
  kSyncFileRange,
};

// Any thread may call these two.
bool may_call(OptionalCall call);

struct RefusedCall {
  std::string_view name;  // As in a unit's SystemCallFilter=.
  std::string_view effect;
};
std::vector<RefusedCall> refused_optional_calls();

}  // namespace etcd::base
