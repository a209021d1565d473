// Endpoint: the HTTP server and the path to which requests go. The functions are pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::s3 {

struct Endpoint {
  std::string host = {};     // The Host header has this value.
  std::string address = {};  // This is the host with a port.
  std::string path = "/";    // It is percent-encoded, and may have a query.
  bool is_secure = true;

  // The host without port and brackets.
  std::string host_name() const;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// Accepts an http or https URL without a user. Errors: kInvalid. The error does not quote the URL,
// which may hold a password.
Result<Endpoint> parse_endpoint(std::string_view url);

// Returns "https://s3.eu-central-1.amazonaws.com", with the domain of the region's partition.
std::string aws_url(std::string_view service, const std::string& region);

// Whether `text` may be a part of a host name, as regions and buckets are.
bool is_host_part(std::string_view text);
// Whether `text` has only printable ASCII characters and no spaces, so that a header can carry it.
bool is_header_safe(std::string_view text);

}  // namespace etcd::s3
