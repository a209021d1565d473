// `etcdutl rejoin`: the operator's consent that a member give up its data and join its cluster
// under a new id. policy/repair/fence.h has the server's part.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command rejoin_command(Settings& settings, const World& world);

}  // namespace etcd::utl
