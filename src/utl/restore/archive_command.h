// `etcdutl archive restore`.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command restore_archive_command(Settings& settings, const World& world);

}  // namespace etcd::utl
