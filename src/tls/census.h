// Census: the CAs that a Context trusts, and the certificates that it has met, as its present files
// judge them. These are plain values. Names come from strangers, and may contain any bytes.
//
// Times count milliseconds from 1970.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tls/certificate.h"
#include "tls/rejection.h"

namespace etcd::tls {

struct TrustedCa {
  std::string id;  // A hash of its name and key, so a renewed certificate keeps it.
  std::string name;
  std::int64_t valid_from_s = 0;
  bool is_root = false;  // No other CA of the file has signed it.
};

// How a certificate would fare in a new handshake.
struct Standing {
  // If it is accepted, the ids of the CAs above it, as far as the chain and the file have them.
  std::vector<std::string> cas = {};
  std::string fault = {};     // Why it would be rejected.
  bool has_older_ca = false;  // The file has a newer root than that of its chain.
  bool is_revoked = false;
};

struct AcceptedCertificate {
  std::string host;
  Certificate certificate;
  Standing standing;
  std::size_t connections = 0;    // Those that are open.
  std::int64_t first_ms = 0;      // The first handshake.
  std::int64_t connected_ms = 0;  // The last handshake.
};

// The handshakes that a host has tried in a row with one certificate, or with none.
struct RejectedHandshakes {
  std::string host;
  Certificate certificate;  // It is empty if the client has shown none, and never has hosts.
  Rejection cause = Rejection::kOther;
  std::int64_t count = 0;
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;
};

struct Census {
  bool verifies = false;  // The other end needs a valid certificate.
  std::vector<std::string> allowed_common_names;
  bool limits_hostnames = false;
  std::vector<TrustedCa> cas;  // It is empty without a file of CAs.
  std::string revocations;     // A hash of the revoked serial numbers; empty without any.
  std::string reload_error;    // Why the newest files are not in use.
  std::optional<Certificate> own;
  Standing own_standing;  // The other end would find this, if it had the same files.
  std::vector<AcceptedCertificate> accepted;
  std::vector<RejectedHandshakes> rejected;
};

}  // namespace etcd::tls
