// The flag --days of `init` and `cert`.
#pragma once

#include <chrono>
#include <cstdint>

#include "cli/flag.h"
#include "pki/x509.h"

namespace etcd::utl {

struct CertificateDays {
  std::uint64_t count = 365;

  cli::Flag flag() {
    return {.name = "days",
            .value = &count,
            .help = "how long new certificates are valid; they end with their CA at the latest"};
  }

  Result<pki::Period> from_now() const {
    constexpr std::uint64_t kMaxDays = 36'500;
    if (count == 0 || count > kMaxDays) return fail(Errc::kInvalid, "--days must be 1 to 36500");
    return pki::Period{std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now()),
                       std::chrono::days(count)};
  }
};

}  // namespace etcd::utl
