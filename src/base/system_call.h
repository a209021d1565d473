// Errors and interruptions of the system calls on files. Only this module includes it.
#pragma once

#include <cerrno>
#include <string>

#include "base/go_text.h"
#include "base/result.h"

namespace etcd::base {

inline Errc code_of(int error_number) {
  switch (error_number) {
    case ENOENT: return Errc::kNotExist;
    case EEXIST: return Errc::kExists;
    case ENOSPC:
    case EDQUOT: return Errc::kNoSpace;
    default: return Errc::kIo;
  }
}

inline tl::unexpected<Error> system_error(int error_number, const char* call,
                                          const std::string& path) {
  return fail(Error{code_of(error_number),
                    std::string(call) + " " + path + ": " + error_text(error_number), path,
                    error_number});
}
inline tl::unexpected<Error> system_error(const char* call, const std::string& path) {
  return system_error(errno, call, path);
}

inline tl::unexpected<Error> lock_is_held(const char* call, const std::string& path) {
  return fail(Error{Errc::kLocked, std::string(call) + " " + path + ": held by another process",
                    path, EWOULDBLOCK});
}

// Calls `call` until it is not interrupted by a signal.
template <typename Call>
auto retry_interrupted(Call call) {
  for (;;) {
    const auto result = call();
    if (result >= 0 || errno != EINTR) return result;
  }
}

// Sandboxes refuse the call, and some file systems lack it.
inline bool lacks_fallocate(int error_number) {
  return error_number == EOPNOTSUPP || error_number == ENOSYS || error_number == EPERM;
}

}  // namespace etcd::base
