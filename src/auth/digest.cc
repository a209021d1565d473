#include "auth/digest.h"

#include <string_view>

#include "base/crc32c.h"
#include "base/rng.h"

namespace etcd::auth {

namespace {

enum DigestSeed : std::uint8_t { kUserWithPassword = 1, kUserWithoutPassword, kRole };

std::uint64_t mix_in(std::uint64_t digest, std::string_view bytes) {
  return base::Rng(base::Rng(digest).next() + base::crc32c(0, bytes)).next();
}

std::uint64_t share_within(std::uint64_t role, const Permission& permission) {
  const std::uint64_t typed = role + static_cast<std::uint64_t>(permission.type);
  return mix_in(mix_in(typed, permission.key), permission.range_end);
}

}  // namespace

std::uint64_t digest_share(const User& user) {
  const std::uint64_t own =
      mix_in(user.no_password() ? kUserWithoutPassword : kUserWithPassword, user.name);
  std::uint64_t share = own;
  for (const std::string& role : user.roles) share += mix_in(own, role);
  return share;
}

std::uint64_t digest_share(const Role& role) {
  const std::uint64_t own = mix_in(kRole, role.name);
  std::uint64_t share = own;
  for (const Permission& permission : role.permissions) share += share_within(own, permission);
  return share;
}

std::uint64_t digest_share(std::string_view role, const Permission& permission) {
  return share_within(mix_in(kRole, role), permission);
}

}  // namespace etcd::auth
