// Failure: why a command failed, as a line for stderr and an exit status. The statuses are those of
// etcd's tools.
#pragma once

#include <string>
#include <tl/expected.hpp>
#include <utility>

#include "base/result.h"

namespace etcd::cli {

inline constexpr int kExitError = 1;         // the request failed; unknown command or flag
inline constexpr int kExitNoConnection = 2;  // no client could be set up; the login failed
inline constexpr int kExitInvalidInput = 3;  // txn, watch or import could not use a line of input
inline constexpr int kExitBadFeature = 4;    // a flag has an unsupported value
inline constexpr int kExitInterrupted = 5;   // a stream of responses ended early
// The command could look, and what it was asked for is not there. Go's tools never exit with it.
inline constexpr int kExitNotFound = 7;
inline constexpr int kExitBadArguments = 128;

struct Failure {
  int exit_status = kExitError;
  std::string text = {};  // printed after "Error: "; empty: an error was already printed
};

class [[nodiscard]] Outcome : public tl::expected<void, Failure> {
 public:
  using tl::expected<void, Failure>::expected;
};

inline tl::unexpected<Failure> failed(int exit_status, std::string text = {}) {
  return tl::unexpected<Failure>(Failure{exit_status, std::move(text)});
}
inline tl::unexpected<Failure> bad_arguments(std::string text) {
  return failed(kExitBadArguments, std::move(text));
}

}  // namespace etcd::cli

namespace etcd {
// Lets TRY and TRY_ASSIGN (base/result.h) return a Failure to the caller.
inline tl::unexpected<cli::Failure> fail(cli::Failure failure) {
  return tl::unexpected<cli::Failure>(std::move(failure));
}
}  // namespace etcd
