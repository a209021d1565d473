// What changes roles and permissions.
#include <algorithm>
#include <utility>

#include "auth/digest.h"
#include "auth/permission_order.h"
#include "auth/store.h"
#include "bolt/schema.h"

namespace etcd::auth {

namespace {

constexpr std::string_view kNoEnd{"\0", 1};

bool is_valid_range(std::string_view key, std::string_view range_end) {
  if (key.empty()) return false;
  return range_end.empty() || range_end == kNoEnd || key < range_end;
}

}  // namespace

Status Store::add_role(std::string_view name, bolt::WriteBatch& changes) {
  if (name.empty()) return fail(Errc::kRoleEmpty);
  if (name.size() > kMaxNameBytes) return fail(Errc::kRequestTooLarge);
  if (find_role(name) != nullptr) return fail(Errc::kRoleAlreadyExist);
  Role& role = roles_[std::string(name)];
  role.name = name;
  digest_ += digest_share(role);
  write_role(role, changes);
  bump_revision(changes);
  return {};
}

Status Store::delete_role(std::string_view name, bolt::WriteBatch& changes) {
  if (enabled_ && name == kRootRole) return fail(Errc::kInvalidAuthManagement);
  const auto role = roles_.find(name);
  if (role == roles_.end()) return fail(Errc::kRoleNotFound);
  changes.erase(bolt::schema::kAuthRoles, role->first);
  for (auto grant = grants_.lower_bound({role->first, {}});
       grant != grants_.end() && grant->first == name; grant = grants_.erase(grant)) {
    User user = users_.at(grant->second);
    std::erase(user.roles, name);
    put_user(std::move(user), changes);
  }
  next_view_.roles_.by_name.erase(name);
  ++next_view_.roles_.version;
  digest_ -= digest_share(role->second);
  roles_.erase(role);
  bump_revision(changes);
  return {};
}

// Only the first permission of a key is looked at, as in etcd: another of the same key and range is then added once more.
Status Store::grant_permission(const RoleGrantPermissionRequest& request, bolt::WriteBatch& changes) {
  if (!request.permission) return fail(Errc::kPermissionNotGiven);
  const PermissionGrant& grant = *request.permission;
  if (!is_valid_range(grant.key, grant.range_end)) return fail(Errc::kInvalidAuthManagement);
  const auto found = roles_.find(request.role);
  if (found == roles_.end()) return fail(Errc::kRoleNotFound);
  Role& role = found->second;
  const auto first =
      std::lower_bound(role.permissions.begin(), role.permissions.end(), grant.key,
                       [](const Permission& permission, std::string_view key) { return permission.key < key; });
  Permission granted{grant.type, std::string(grant.key), std::string(grant.range_end)};
  digest_ += digest_share(role.name, granted);
  if (first != role.permissions.end() && first->key == grant.key && first->range_end == grant.range_end) {
    digest_ -= digest_share(role.name, *first);
    first->type = grant.type;
  } else {
    insert_permission(role.permissions, std::move(granted));
  }
  write_role(role, changes);
  bump_revision(changes);
  return {};
}

Status Store::revoke_permission(const RoleRevokePermissionRequest& request, bolt::WriteBatch& changes) {
  const auto found = roles_.find(request.role);
  if (found == roles_.end()) return fail(Errc::kRoleNotFound);
  Role& role = found->second;
  const std::size_t revoked = std::erase_if(role.permissions, [&](const Permission& permission) {
    if (permission.key != request.key || permission.range_end != request.range_end) return false;
    digest_ -= digest_share(role.name, permission);
    return true;
  });
  if (revoked == 0) return fail(Errc::kPermissionNotGranted);
  write_role(role, changes);
  bump_revision(changes);
  return {};
}

}  // namespace etcd::auth
