// `etcdutl archive get`: prints the value that a key once had.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command archive_get_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
