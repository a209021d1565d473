#include "auth/role_set.h"

#include "auth/records.h"
#include "base/check.h"

namespace etcd::auth {

std::shared_ptr<const PermittedKeys> RoleSet::permitted(const RoleRecords& roles) const {
  std::unique_lock lock(mutex_);
  Cached found = cached_;
  lock.unlock();
  if (found.keys && found.version == roles.version) return std::move(found.keys);
  if (!found.keys || found.keys->role_versions != versions_in(roles))
    found.keys = std::make_shared<const PermittedKeys>(merge(roles));
  Cached other{found.keys, roles.version};
  lock.lock();
  // A thread with an old View must not displace what the others use.
  if (cached_.version <= roles.version) std::swap(cached_, other);
  lock.unlock();
  return std::move(found.keys);
}

std::vector<std::uint64_t> RoleSet::versions_in(const RoleRecords& roles) const {
  std::vector<std::uint64_t> versions;
  versions.reserve(names_.size());
  for (const std::string& name : names_) {
    const RoleRecords::Record* const record = roles.by_name.find(name);
    versions.push_back(record == nullptr ? 0 : record->version);
  }
  return versions;
}

PermittedKeys RoleSet::merge(const RoleRecords& roles) const {
  PermittedKeys keys;
  keys.role_versions = versions_in(roles);
  for (const std::string& name : names_) {
    const RoleRecords::Record* const record = roles.by_name.find(name);
    if (record == nullptr) continue;
    const Result<Role> role = decode_role(record->encoded.view());
    CHECK(role.has_value(), name);
    for (const auto& [type, key, range_end] : role->permissions) {
      const bool both = type == PermissionType::kReadWrite;
      if (both || type == PermissionType::kRead) keys.reads.add(key, range_end);
      if (both || type == PermissionType::kWrite) keys.writes.add(key, range_end);
    }
  }
  keys.reads.merge();
  keys.writes.merge();
  return keys;
}

}  // namespace etcd::auth
