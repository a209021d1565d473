// QuotaFilter: keeps the quotas (base/quota_keys.h) out of a copy of keys, unless the user has
// asked for them. A quota belongs to its cluster, and could stop the writes of another one.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/quota_keys.h"
#include "cli/output.h"

namespace etcd::cli {

class QuotaFilter {
 public:
  // `prefixes` are the user's choice of keys.
  explicit QuotaFilter(std::vector<std::string> prefixes = {}) : prefixes_(std::move(prefixes)) {}

  // The first time, it says so on stderr.
  bool leaves_out(std::string_view key) {
    const auto names_it = [&](const std::string& prefix) {
      return base::is_quota_key(prefix) && key.starts_with(prefix);
    };
    if (!base::is_quota_key(key) || std::ranges::any_of(prefixes_, names_it)) return false;
    if (!std::exchange(has_told_, true)) {
      note("The quotas below " + std::string(base::kQuotaKeys) +
           " are left out. Set them with `etcdctl quota set`.");
    }
    return true;
  }

 private:
  std::vector<std::string> prefixes_;
  bool has_told_ = false;
};

}  // namespace etcd::cli
