// Profile: call stacks with values, and their encoding for `go tool pprof`. Pure.
//
// Format: profile.proto of github.com/google/pprof. The message has the names of all functions, so
// its reader needs no copy of the program. Names are mangled; pprof demangles and shortens them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "server/pprof/symbols.h"

namespace etcd::server::pprof {

// Each address lies within an instruction of its frame. The innermost frame comes first.
using Stack = std::vector<std::uintptr_t>;

struct Profile {
  struct ValueType {
    std::string name;
    std::string unit;
  };
  struct Sample {
    Stack stack;
    std::vector<std::int64_t> values;  // There is one for each of `value_types`.
    std::string thread = {};           // It becomes a label unless it is empty.
  };

  std::vector<ValueType> value_types;  // pprof shows the last one by default.
  ValueType period_type;
  std::int64_t period = 0;
  std::int64_t wall_ns = 0;
  std::chrono::nanoseconds duration = {};
  std::vector<Sample> samples = {};
};

// Returns the message without compression.
std::string encode(const Profile& profile, const Symbols& symbols);

}  // namespace etcd::server::pprof
