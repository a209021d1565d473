// PastKeys: the keys of one moment. Their values are in a spool, so memory grows only with the
// number of keys.
//
// Owner: the command. Errors: those of cli::Spool.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/result.h"
#include "cli/spool.h"
#include "client/messages.h"

namespace etcd::utl {

class PastKeys {
 public:
  struct Version {
    std::int64_t create_revision = 0;
    std::int64_t mod_revision = 0;
    std::int64_t lease = 0;
    cli::Spool::Place value = {};
    bool is_terminating = false;  // It is a Kubernetes object with a deletionTimestamp.
  };
  using Entries = std::map<std::string, Version, std::less<>>;
  using Entry = Entries::value_type;

  // A key keeps the address of its entry until it is erased.
  Status put(const client::KeyValue& kv);
  void erase(std::string_view key);
  void note_lease(std::int64_t id, std::int64_t ttl_s) { ttls_s_[id] = ttl_s; }

  const Entries& entries() const { return entries_; }
  std::vector<const Entry*> in_order_of_creation() const;
  Result<client::KeyValue> read(const Entry& entry) const;
  // The granted TTL. It is 1 for a lease that had ended before the source recorded it.
  std::int64_t ttl_s(std::int64_t lease) const;

 private:
  Entries entries_;
  cli::Spool values_;
  std::unordered_map<std::int64_t, std::int64_t> ttls_s_;
};

}  // namespace etcd::utl
