// Certificate: what the rest of the program wants to know of an X.509 certificate, and whether it is for a host, by
// the rules and with the words of Go's crypto/x509. Values; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

typedef struct x509_st X509;
typedef struct X509_name_st X509_NAME;

namespace etcd::tls {

struct Certificate {
  std::string common_name;
  std::vector<std::string> dns_names;
  std::vector<std::string> ip_addresses;  // "127.0.0.1", "::1"
  std::int64_t expires_s = 0;             // It counts from 1970, and is 0 if it is unreadable.
  std::string issuer = {};                // Its common name, or else its organization.
  std::string fingerprint = {};           // The bytes of its SHA-256.
};

Certificate describe(const X509* certificate);
// The last value of this kind (NID_commonName) in a subject; empty if there is none.
std::string text_in_name(const X509_NAME* name, int kind);
// Takes the key usage out of a certificate that signs handshakes, before anything else looks at it:
// with TLS 1.2 OpenSSL refuses an ECDSA key without digitalSignature there, which Go does not ask
// for. What is sent of the certificate stays as it was.
void ignore_key_usage(X509* certificate);
std::string fingerprint_of(const X509* certificate);
// Big-endian, without leading zeros.
std::string serial_of(const X509* certificate);

// Whether it is for `host`, a name or an address, as in "[::1]" or without brackets. The common
// name does not count. kInvalid `x509: certificate is valid for a, b, not c`, or that it is for
// none.
Status check_host(const Certificate& certificate, std::string_view host);

// An address as it goes into a comparison: IPv4 in IPv6 is IPv4. Empty for what is none.
std::string canonical_address(std::string_view text);

// Four bytes as IPv4 has them, sixteen as IPv6; empty for another length.
std::string address_text(std::string_view bytes);
// Whether these are the sixteen bytes of an IPv4 address in IPv6.
bool is_mapped_address(std::string_view bytes);

// "example.org." is "example.org" in full: a name service appends no domain to it.
std::string without_last_dot(std::string_view name);
// "a.example.org" matches itself, "A.EXAMPLE.ORG." and "*.example.org".
bool matches_name(std::string_view pattern, std::string_view name);

}  // namespace etcd::tls
