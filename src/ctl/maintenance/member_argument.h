// Finds the member that a command's argument names.
#pragma once

#include <cstdint>
#include <string>

#include "ctl/session.h"

namespace etcd::ctl {

// `text` is an id in hex or the name of exactly one member. A name may be valid hex, too, such as
// "e1" or a container's host name.
Answer<std::uint64_t> member_of(client::Client& cluster, const std::string& text);

}  // namespace etcd::ctl
