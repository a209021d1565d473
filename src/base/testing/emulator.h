// Lets a test skip what QEMU's emulation of a process does not offer.
#pragma once

#include <sys/prctl.h>

namespace etcd::base {

// QEMU refuses all calls about seccomp, which every kernel that runs the tests has.
inline bool is_emulated() {
  return ::prctl(PR_GET_SECCOMP) < 0;
}

}  // namespace etcd::base
