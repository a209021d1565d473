// `etcdutl archive check`.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command check_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
