// Why a server has rejected a handshake.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace etcd::tls {

enum class Rejection : std::uint8_t {
  kUnknownCa,
  kExpired,  // Also a certificate that is not valid yet.
  kRevoked,
  kNotAllowed,  // The certificate has a wrong name, address or usage, or is malformed.
  kNoCertificate,
  kRefusedByClient,  // The client does not accept the server's certificate.
  kOther             // The other end has not got as far as certificates, as in a port scan.
};

// Metrics and pages use these names.
inline constexpr std::array<std::string_view, 7> kRejectionNames = {
    "unknown_ca",     "expired",           "revoked", "not_allowed",
    "no_certificate", "refused_by_client", "other"};

constexpr std::string_view name_of(Rejection cause) {
  return kRejectionNames.at(static_cast<std::size_t>(cause));
}

}  // namespace etcd::tls
