#include "auth/records.h"

#include <algorithm>

#include "auth/fields.h"
#include "base/proto_fields.h"

namespace etcd::auth {

namespace {

template <typename Record>
Result<Record> decode_record(std::string_view name, std::string_view bytes) {
  if (auto record = base::from_proto<Record>(bytes)) return record;
  return fail(Errc::kCorrupt, "the record of a " + std::string(name) + " can't be read");
}

}  // namespace

bool User::has_role(std::string_view role) const { return std::find(roles.begin(), roles.end(), role) != roles.end(); }

std::string encode(const User& user) { return base::to_proto(user); }
std::string encode(const Role& role) { return base::to_proto(role); }
std::string encode(const Permission& permission) { return base::to_proto(permission); }

Result<User> decode_user(std::string_view bytes) { return decode_record<User>("user", bytes); }
Result<Role> decode_role(std::string_view bytes) { return decode_record<Role>("role", bytes); }

}  // namespace etcd::auth
