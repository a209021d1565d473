// base.json: what a base is. It is stored last, and without it a base does not count.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::archive {

inline constexpr int kFormatVersion = 2;

// HashKV as of the base's revision, from the running server.
struct BaseHash {
  std::uint32_t hash = 0;
  Revision compact_revision = {};  // -1: nothing was compacted

  friend bool operator==(const BaseHash&, const BaseHash&) = default;
};

struct BaseDescription {
  ClusterId cluster = {};
  MemberId member = {};  // This member has written it.
  LogIndex index = {};
  Revision revision = {};
  std::uint64_t bytes = 0;            // This is the db's size, without the digest after it.
  std::string sha256 = {};            // The db's digest has 32 bytes.
  std::optional<BaseHash> hash = {};  // The server may have had none.
  std::uint64_t chain = 0;            // This id of its chain is 0 in version 1.
};

std::string to_json(const BaseDescription& base);
// Errors: kCorrupt; kUnsupported for a higher version than kFormatVersion.
Result<BaseDescription> read_base_description(std::string_view json);

}  // namespace etcd::archive
