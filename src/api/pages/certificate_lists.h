// The part of /debug/clients that is about TLS: the member's CAs, the certificates that have
// connected, and the rejected handshakes. docs/internals/pages.md describes its JSON.
//
// Owner: one request for the page. Any thread.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/context.h"
#include "base/json_writer.h"
#include "tls/census.h"

namespace etcd::api {

class CertificateLists {
 public:
  // For each use. The certificates that need attention first are kept.
  static constexpr std::size_t kMaxRows = 1000;

  explicit CertificateLists(const Context& context);
  CertificateLists(const CertificateLists&) = delete;
  CertificateLists& operator=(const CertificateLists&) = delete;

  // Writes the fields `issuer` and `expires` of a client, if its certificate is known.
  void write_for_client(base::JsonWriter& json, const std::string& host,
                        const std::string& common_name) const;
  // Writes the field `tls`, and the lists `certificates` and `rejected`.
  void write(base::JsonWriter& json) const;

 private:
  const Context& context_;
  std::vector<std::pair<std::string, tls::Census>> by_use_;
  std::map<std::pair<std::string, std::string>, const tls::AcceptedCertificate*> by_client_;
};

}  // namespace etcd::api
