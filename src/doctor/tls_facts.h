// What a member reports about certificates in /debug/clients. docs/internals/pages.md describes the
// fields. Names have Go's escapes. Times in milliseconds count from 1970, on the member's clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::doctor {

struct CaFacts {
  std::string id = {};
  std::string name = {};
  std::int64_t valid_from_s = 0;
  bool is_root = true;
};

struct CertificateFacts {
  std::string fingerprint = {};  // It is empty if there is no certificate.
  std::string name = {};
  std::string issuer = {};
  std::int64_t expires_s = 0;
  std::vector<std::string> cas = {};  // The ids of the CAs above it, if it is accepted.
  std::string fault = {};             // Why the member would reject it now.
  bool has_older_ca = false;
  bool is_revoked = false;
};

struct TlsUseFacts {
  std::string use = {};  // It is "client", "peer" or "peer-dial".
  bool verifies = true;
  std::vector<std::string> allowed_names = {};
  bool limits_hostnames = false;
  std::vector<CaFacts> cas = {};
  std::string revocations = {};  // A hash; it is empty without any.
  std::string reload_error = {};
  CertificateFacts own = {};
  std::int64_t omitted = 0;  // So many certificates are missing in the list.
};

struct AcceptedFacts {
  std::string use = {};
  std::string host = {};
  CertificateFacts certificate = {};
  std::vector<std::string> valid_for = {};  // The hosts of a peer's certificate.
  std::int64_t connections = 0;
  std::int64_t first_ms = 0;
  std::int64_t connected_ms = 0;
};

struct RejectedFacts {
  std::string use = {};
  std::string host = {};
  CertificateFacts certificate = {};
  std::string cause = {};
  std::int64_t count = 0;
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;
};

struct TlsFacts {
  std::int64_t time_ms = 0;
  bool has_users = false;
  std::vector<TlsUseFacts> uses = {};
  std::vector<AcceptedFacts> accepted = {};
  std::vector<RejectedFacts> rejected = {};

  // Returns null if the member has no TLS for that use.
  const TlsUseFacts* find(std::string_view use) const;
};

// Returns nothing if the page has no such part. Pure; any input is accepted.
Result<std::optional<TlsFacts>> tls_facts_in(std::string_view clients_page);

}  // namespace etcd::doctor
