#include "auth/store.h"

#include <utility>

#include "auth/digest.h"
#include "base/big_endian.h"
#include "base/check.h"
#include "bolt/schema.h"

namespace etcd::auth {

namespace {

namespace schema = bolt::schema;

constexpr char kEnabledByte = 1;
constexpr char kDisabledByte = 0;

Result<std::uint64_t> parse_revision(std::string_view bytes) {
  if (bytes.size() != base::kBigEndianBytes) return fail(Errc::kCorrupt, "auth bucket: the revision is not 8 bytes long");
  return base::load_big_endian(bytes.data());
}

template <typename Records>
auto* find_in(Records& records, std::string_view name) {
  const auto found = records.find(name);
  return found == records.end() ? nullptr : &found->second;
}

template <typename Records>
std::vector<std::string_view> names_of(const Records& records) {
  std::vector<std::string_view> names;
  names.reserve(records.size());
  for (const auto& [name, record] : records) names.push_back(name);
  return names;
}

}  // namespace

Result<Store> Store::load(const bolt::ReadTx& db, bolt::WriteBatch& changes) {
  Store store;
  TRY(db.for_each(schema::kAuth, [&](std::string_view key, std::string_view value) -> Status {
    if (key == schema::kAuthEnabled) store.enabled_ = value == std::string_view(&kEnabledByte, 1);
    if (key == schema::kAuthRevision) {
      TRY_ASSIGN(store.revision_, parse_revision(value));
    }
    return {};
  }));
  TRY(db.for_each(schema::kAuthUsers, [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(store.users_[std::string(key)], decode_user(value));
    return {};
  }));
  TRY(db.for_each(schema::kAuthRoles, [&](std::string_view key, std::string_view value) -> Status {
    TRY_ASSIGN(store.roles_[std::string(key)], decode_role(value));
    return {};
  }));
  if (store.revision_ == 0) store.bump_revision(changes);
  for (const auto& [name, user] : store.users_) {
    store.add_to_view(name, user);
    for (const std::string& role : user.roles) store.grants_.emplace(role, name);
  }
  for (const auto& [name, role] : store.roles_) {
    store.digest_ += digest_share(role);
    store.add_to_view(name, base::SharedBytes(encode(role)));
  }
  return store;
}

const std::shared_ptr<const View>& Store::view() {
  if (!view_is_old_) return view_;
  next_view_.enabled_ = enabled_;
  next_view_.revision_ = revision_;
  view_is_old_ = false;
  return view_ = std::make_shared<const View>(next_view_);
}

void Store::add_to_view(const std::string& name, const User& user) {
  digest_ += digest_share(user);
  SharedRoleSet& shared = role_sets_[user.roles];
  if (shared.users++ == 0) shared.roles = std::make_shared<const RoleSet>(user.roles);
  next_view_.users_.put({.name = name,
                         .password_hash = user.password_hash,
                         .no_password = user.no_password(),
                         .is_root = user.has_role(kRootRole),
                         .roles = shared.roles});
}

void Store::remove_from_view(const std::string& name, const User& user) {
  digest_ -= digest_share(user);
  const auto shared = role_sets_.find(user.roles);
  if (--shared->second.users == 0) role_sets_.erase(shared);
  next_view_.users_.erase(name);
}

void Store::add_to_view(const std::string& name, base::SharedBytes role_record) {
  RoleRecords& roles = next_view_.roles_;
  roles.by_name.put({name, std::move(role_record), ++roles.version});
}

const User* Store::find_user(std::string_view name) const { return find_in(users_, name); }
const Role* Store::find_role(std::string_view name) const { return find_in(roles_, name); }
std::vector<std::string_view> Store::user_names() const { return names_of(users_); }
std::vector<std::string_view> Store::role_names() const { return names_of(roles_); }

void Store::bump_revision(bolt::WriteBatch& changes) {
  ++revision_;
  view_is_old_ = true;
  changes.put(schema::kAuth, std::string(schema::kAuthRevision), base::big_endian(revision_));
}

void Store::put_user(User user, bolt::WriteBatch& changes) {
  changes.put(schema::kAuthUsers, user.name, encode(user));
  if (const User* before = find_user(user.name)) remove_from_view(user.name, *before);
  add_to_view(user.name, user);
  std::string name = user.name;
  users_.insert_or_assign(std::move(name), std::move(user));
}

void Store::write_role(const Role& role, bolt::WriteBatch& changes) {
  const base::SharedBytes record(encode(role));
  changes.put(schema::kAuthRoles, role.name, record);
  add_to_view(role.name, record);
}

Status Store::enable(bolt::WriteBatch& changes) {
  if (enabled_) return {};
  const User* root = find_user(kRootUser);
  if (root == nullptr) return fail(Errc::kRootUserNotExist);
  if (!root->has_role(kRootRole)) return fail(Errc::kRootRoleNotExist);
  enabled_ = true;
  view_is_old_ = true;
  changes.put(schema::kAuth, std::string(schema::kAuthEnabled), std::string(1, kEnabledByte));
  return {};
}

void Store::disable(bolt::WriteBatch& changes) {
  if (!enabled_) return;
  enabled_ = false;
  changes.put(schema::kAuth, std::string(schema::kAuthEnabled), std::string(1, kDisabledByte));
  bump_revision(changes);
  token_events_.emplace_back(AllTokensRevoked{});
}

Result<std::string> Store::authenticate(const AuthenticateRequest& request, LogIndex index) {
  if (!enabled_) return fail(Errc::kAuthNotEnabled);
  const User* user = find_user(request.name);
  if (user == nullptr || user->no_password()) return fail(Errc::kAuthFailed);
  // Without its random part a token could be guessed.
  if (request.simple_token.empty()) return std::string();
  // etcd's number is that of the entry before: the last one that is applied at that moment.
  std::string token = std::string(request.simple_token) + '.' + std::to_string(index.value - 1);
  token_events_.emplace_back(TokenAssigned{user->name, token});
  return token;
}

void Store::succeed(Store& before) {
  token_events_ = before.take_token_events();
  if (!enabled_) {
    token_events_.emplace_back(AllTokensRevoked{});
    return;
  }
  for (const auto& [name, user] : before.users_) {
    const User* now = find_user(name);
    const bool same = now != nullptr && now->password_hash == user.password_hash;
    if (!same) token_events_.emplace_back(UserTokensRevoked{name});
  }
}

}  // namespace etcd::auth
