// View: users, roles and what they permit, as of one applied index. The one judge of permissions, for the api before a
// read and for apply before every request.
//
// Immutable; shared between threads. The store makes a new one only when something has changed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "auth/identity.h"
#include "auth/name_map.h"
#include "auth/role_set.h"
#include "base/result.h"

namespace etcd::auth {

struct UserView {
  std::string name;
  std::string password_hash;       // bcrypt's text
  bool no_password = false;        // comes in by certificate alone
  bool is_root = false;            // has the role root: may do everything
  std::shared_ptr<const RoleSet> roles;

  bool has_role(std::string_view role) const;
};

class View {
 public:
  bool enabled() const { return enabled_; }
  // Counts the changes of users and roles; 0 only before the first state is loaded.
  std::uint64_t revision() const { return revision_; }
  // Null if there is no such user. As long as the View lives.
  const UserView* find_user(std::string_view name) const { return users_.find(name); }
  // Returns what the user's roles permit together. For an unknown user that is nothing.
  std::shared_ptr<const PermittedKeys> permitted(std::string_view user) const;

  // Whether `who` may do all of it; always, while auth is disabled, and for an empty list. In
  // etcd's order: kUserEmpty (no user, revision 0), kAuthOldRevision, kPermissionDenied (unknown
  // user, or not permitted). O(accesses * log of the user's ranges), but see RoleSet for the first
  // check after a change.
  Status check(const Who& who, std::span<const Access> accesses) const;
  Status check(const Who& who, const Access& access) const { return check(who, std::span(&access, 1)); }
  // Whether `who` has the role root, at whatever revision; always, while auth is disabled. kUserEmpty, kUserNotFound,
  // kPermissionDenied.
  Status check_admin(const Who& who) const;
  // UserGet's rule: root, or the user itself. The errors of check_admin.
  Status check_may_see_user(const Who& who, std::string_view user) const;
  // RoleGet's rule: root, or who has the role. The errors of check_admin.
  Status check_may_see_role(const Who& who, std::string_view role) const;

 private:
  friend class Store;

  bool enabled_ = false;
  std::uint64_t revision_ = 0;
  NameMap<UserView> users_;
  RoleRecords roles_;
};

}  // namespace etcd::auth
