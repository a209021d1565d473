// Makes and reads keys, certificates and lists of revoked certificates, with OpenSSL.
//
// New keys use P-256. A CA may have any kind of key. Errors are kInvalid, and do not name a file.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::pki {

using Time = std::chrono::sys_seconds;

struct Certificate {
  std::string der;
  std::string serial;  // In hex.
  std::string common_name;
  std::string issuer_name;  // The issuer's common name.
  std::string public_key;
  std::vector<std::string> hosts;  // The DNS names and IP addresses.
  Time expires;
  bool is_ca = false;
  bool may_serve = false;

  std::string pem() const;
};

// Reads all certificates of a PEM file. It fails if there is none, or if one is damaged.
Result<std::vector<Certificate>> read_certificates(std::string_view file);

// Returns a private key in PEM.
std::string new_key();
std::string secret_bytes(std::size_t count);

// The times of revocation, by serial.
using Revocations = std::map<std::string, Time>;
Result<Revocations> read_revocations(std::string_view der);

struct Subject {
  std::string common_name;
  std::vector<std::string> hosts = {};  // Without hosts, the certificate is only for a client.
};

struct Period {
  Time now;
  std::chrono::days length;
};

class Authority {
 public:
  static Authority create(const std::string& key_file, Time now);
  // Finds the CA of a key among `certificates`. Errors: kNotExist if there is none; kInvalid.
  static Result<Authority> find(const std::vector<Certificate>& certificates,
                                const std::string& key_file);

  const Certificate& certificate() const { return certificate_; }
  bool has_issued(const Certificate& other) const;

  // No certificate outlasts the CA. Both fail if the CA has expired.
  Result<Certificate> issue(const Subject& subject, const std::string& key_file,
                            const Period& period) const;
  // The result has the key, the names and the usages of `old`.
  Result<Certificate> renew(const Certificate& old, const Period& period) const;

  // Returns DER, because Go's etcd reads no other form.
  std::string revocation_list(const Revocations& revocations, Time now) const;

 private:
  Authority(Certificate certificate, std::string key_file)
      : certificate_(std::move(certificate)), key_file_(std::move(key_file)) {}

  Certificate certificate_;
  std::string key_file_;
};

}  // namespace etcd::pki
