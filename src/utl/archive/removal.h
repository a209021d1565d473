// `etcdutl archive remove`: removes a history that no server expires, because it is not its own.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command remove_history_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
