// A random number from the system, for seeds and ids.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "base/check.h"

namespace etcd::base {

// Unlike std::random_device, it needs no /dev/urandom, which a container may lack.
inline std::uint64_t random_number() {
  std::uint64_t number = 0;
  CHECK(getentropy(&number, sizeof number) == 0, errno);
  return number;
}

}  // namespace etcd::base
