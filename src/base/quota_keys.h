// The quotas of prefixes are ordinary keys: kQuotaKeys followed by the prefix, with the limit as
// the value. docs/operate/quotas.md has the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace etcd::base {

inline constexpr std::string_view kQuotaKeys = "/etcdpp/quota/";
inline constexpr std::string_view kQuotaKeysEnd = "/etcdpp/quota0";
inline constexpr std::size_t kMaxQuotas = 4000;
inline constexpr std::size_t kMaxQuotaPrefixBytes = 1024;
// A revision takes about so many bytes in the database, besides its key and its value.
inline constexpr std::int64_t kRevisionOverheadBytes = 64;
// Kubernetes writes this key before each compaction.
inline constexpr std::string_view kCompactRevKey = "compact_rev_key";

constexpr bool is_quota_key(std::string_view key) {
  return key.starts_with(kQuotaKeys);
}

constexpr std::int64_t bytes_of_revision(std::size_t key_bytes, std::size_t value_bytes) {
  return static_cast<std::int64_t>(key_bytes + value_bytes) + kRevisionOverheadBytes;
}

}  // namespace etcd::base
