// A key as a line of JSON, the format of `export` and `import`:
// {"key":"a","value":"b","lease":"694d71dd","ttl":60}. Bytes that are not UTF-8 are in "key_base64"
// and "value_base64" instead.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::cli {

struct ExportedKey {
  std::string key;
  std::string value;
  std::int64_t lease = 0;  // the lease's id in the exported cluster; 0: none
  std::int64_t ttl = 0;    // the TTL that the lease was granted with, in seconds
  friend bool operator==(const ExportedKey&, const ExportedKey&) = default;
};

// The error text for the JSON of `get`, whose fields have the same names.
inline constexpr const char* kComesFromGet =
    "the line comes from `etcdctl get`, which prints keys and values in base64; use "
    "`etcdctl export`";

std::string to_json(const ExportedKey& key);
// Prints the key's line on stdout.
void print_exported(const ExportedKey& key);
// Errors: kInvalid with the reason, also for a missing value or an unknown field: another tool's
// format may mean something else by "value".
Result<ExportedKey> parse_exported_key(std::string_view line);

}  // namespace etcd::cli
