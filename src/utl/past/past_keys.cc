#include "utl/past/past_keys.h"

#include <algorithm>
#include <utility>

#include "kube/object.h"

namespace etcd::utl {

Status PastKeys::put(const client::KeyValue& kv) {
  Version& version = entries_.try_emplace(entries_.end(), kv.key)->second;
  version.create_revision = kv.create_revision;
  version.mod_revision = kv.mod_revision;
  version.lease = kv.lease;
  version.is_terminating = kube::is_object(kv.key, kv.value) && kube::is_terminating(kv.value);
  return values_.store(kv.value, version.value);
}

void PastKeys::erase(std::string_view key) {
  if (const auto found = entries_.find(key); found != entries_.end()) entries_.erase(found);
}

std::vector<const PastKeys::Entry*> PastKeys::in_order_of_creation() const {
  std::vector<const Entry*> order;
  order.reserve(entries_.size());
  for (const Entry& entry : entries_) order.push_back(&entry);
  std::ranges::stable_sort(order, {}, [](const Entry* one) { return one->second.create_revision; });
  return order;
}

Result<client::KeyValue> PastKeys::read(const Entry& entry) const {
  const auto& [key, version] = entry;
  TRY_ASSIGN(std::string value, values_.read(version.value));
  return client::KeyValue{.key = key,
                          .create_revision = version.create_revision,
                          .mod_revision = version.mod_revision,
                          .value = std::move(value),
                          .lease = version.lease};
}

std::int64_t PastKeys::ttl_s(std::int64_t lease) const {
  const auto found = ttls_s_.find(lease);
  return found == ttls_s_.end() ? 1 : found->second;
}

}  // namespace etcd::utl
