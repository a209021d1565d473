#include "utl/put_back/rules.h"

#include "client/range_reader.h"
#include "kube/keys.h"

namespace etcd::utl {

Result<std::optional<std::string>> PutBackRules::reason_to_skip(const ObjectWrite& write) {
  const auto& [key, root, old, live] = write;
  const bool are_readable = old.is_readable && live && live->is_readable;
  if (live && live->is_terminating) return "the live object is still terminating";
  if (are_readable && old.uid != live->uid) return "the live object has another UID";
  if (old.is_terminating) return "the source has no version without a deletionTimestamp";
  if (live && !options_.overwrites) return std::nullopt;
  if (live && !are_readable) return "an unreadable object never replaces a live one";
  if (kube::is_in(key, root, kube::kVolumes)) {
    if (!old.is_readable) return "the volume is unreadable, so its policy cannot be set to Retain";
    if (live && !live->claim.uid.empty() && live->claim.uid != old.claim.uid)
      return "the live volume is bound to another claim";
  }
  // If it is terminating, Kubernetes deletes its content, or erases its disk.
  const bool is_risky =
      kube::is_in(key, root, kube::kClaims) || kube::is_in(key, root, kube::kNamespaces);
  if (is_risky && !old.is_readable && !options_.allows_unreadable)
    return "the object is unreadable; --allow-unreadable writes it";
  return check_addresses(write);
}

Result<std::optional<std::string>> PutBackRules::check_addresses(const ObjectWrite& write) {
  if (write.old.addresses.empty()) return std::nullopt;
  const auto [found, is_new] = services_.try_emplace(write.root);
  auto& users = found->second;
  if (is_new) {
    const auto all = client::range_of_prefix(kube::key_of(write.root, kube::kServices, ""));
    TRY(target_.list(all, [&](const client::KeyValue& kv) {
      for (const std::string& address : kube::read_object(kv.value, kv.key, write.root).addresses)
        users.emplace(address, kv.key);
    }));
  }
  for (const std::string& address : write.old.addresses) {
    for (auto [user, end] = users.equal_range(address); user != end; ++user) {
      if (user->second != write.key) return "the " + address + " is taken by " + user->second;
    }
  }
  return std::nullopt;
}

}  // namespace etcd::utl
