// `etcdutl recover`: lets a survivor continue alone after its cluster has lost the quorum, and says
// first what that costs. policy/quorum/quorum_watch.h has the server's part.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command recover_command(Settings& settings, const World& world);

}  // namespace etcd::utl
