// Finds when the CAs in the files of one side of TLS expire. It reads the files; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace etcd::tls {

// The times count seconds from 1970. A time is missing if the files have no such CA.
struct CaExpiry {
  // From this time on, no chain of valid CAs leads to the side's own certificate. If there are
  // several chains, as after the renewal of a CA, the one that lasts longest counts.
  std::optional<std::int64_t> issuer_s = {};
  // The next trusted CA expires at this time, or the last one has. A CA counts with its newest
  // certificate for the same name and key.
  std::optional<std::int64_t> trusted_s = {};
};

struct CaFiles {
  std::string cert_file = {};  // The side's own certificate, followed by intermediate CAs.
  std::string trusted_ca_file = {};
};

// A file that has no name or cannot be read counts as empty.
CaExpiry ca_expiry_in(const CaFiles& files, std::int64_t now_s);

}  // namespace etcd::tls
