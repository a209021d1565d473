// The shares that users and roles add to the digest of the state. Pure.
//
// They leave out what sound members may hold differently. Before etcd 3.5 each member hashed a
// password with a salt of its own, and stored no options. The order of permissions with equal keys
// depends on the version of Go's sort.
#pragma once

#include <cstdint>

#include "auth/records.h"

namespace etcd::auth {

std::uint64_t digest_share(const User& user);
std::uint64_t digest_share(const Role& role);

}  // namespace etcd::auth
