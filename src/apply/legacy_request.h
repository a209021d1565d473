// Requests of etcd's version 2 in the log. etcd 3.5 and earlier write them for themselves, and for
// clients of the v2 API, which this program lacks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace etcd::apply {

// Borrows the bytes of its entry.
struct LegacyRequest {
  enum class Kind : std::uint8_t {
    kAttributes,  // A member's name and client URLs; the value is JSON.
    kVersion,     // The cluster's.
    kNoWrite,     // A read, as for each /health with --enable-v2, or a tick of the leader's clock.
    kWrite,       // Of a client.
  };

  Kind kind = Kind::kWrite;
  std::uint64_t id = 0;
  std::string_view method;
  std::string_view path;
  std::string_view value;
  MemberId member;  // Of kAttributes.
  bool is_directory = false;
  bool is_recursive = false;
  bool is_conditional = false;
};

// Returns nothing for all other bytes.
std::optional<LegacyRequest> decode_legacy_request(std::string_view entry);

// As etcd logs it.
std::string describe_legacy_request(const LegacyRequest& request);

}  // namespace etcd::apply
