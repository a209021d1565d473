// QuotaFilter: keeps the quotas (base/quota_keys.h) out of a copy of keys, unless the user has
// asked for them. A quota belongs to its cluster, and could stop the writes of another one.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "base/quota_keys.h"
#include "cli/output.h"

namespace etcd::cli {

class QuotaFilter {
 public:
  // `prefix` is the user's choice of keys.
  explicit QuotaFilter(std::string_view prefix = {}) : is_wanted_(base::is_quota_key(prefix)) {}

  // The first time, it says so on stderr.
  bool leaves_out(std::string_view key) {
    if (is_wanted_ || !base::is_quota_key(key)) return false;
    if (!std::exchange(has_told_, true)) {
      note("The quotas below " + std::string(base::kQuotaKeys) +
           " are left out. Set them with `etcdctl quota set`.");
    }
    return true;
  }

 private:
  bool is_wanted_;
  bool has_told_ = false;
};

}  // namespace etcd::cli
