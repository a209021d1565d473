// `etcdutl archive ...`: works on what a server's --archive-to has filled.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command archive_command(Settings& settings, const World& world);

}  // namespace etcd::utl
