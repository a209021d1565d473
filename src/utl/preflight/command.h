// `etcdutl preflight`: asks a running cluster, reads this host's settings and files, and prints the
// plan of a migration. It changes nothing.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command preflight_command(Settings& settings, const World& world);

}  // namespace etcd::utl
