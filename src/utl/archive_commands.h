// `etcdutl archive ...`: works on what a server's --archive-to has filled.
#pragma once

#include <string>

#include "cli/command.h"
#include "utl/commands.h"

namespace etcd::utl {

cli::Command archive_command(Settings& settings, const World& world);

// The flags that choose the key and the history of an archive.
std::vector<cli::Flag> archive_flags(Settings& settings);

}  // namespace etcd::utl
