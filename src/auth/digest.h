// The shares that users and roles add to the digest of the state. Pure.
//
// They leave out what sound members may hold differently. Before etcd 3.5 each member hashed a
// password with a salt of its own, and stored no options. The order of permissions with equal keys
// depends on the version of Go's sort.
#pragma once

#include <cstdint>
#include <string_view>

#include "auth/records.h"

namespace etcd::auth {

std::uint64_t digest_share(const User& user);
std::uint64_t digest_share(const Role& role);
// Returns what one permission adds to the share of its role.
std::uint64_t digest_share(std::string_view role, const Permission& permission);

}  // namespace etcd::auth
