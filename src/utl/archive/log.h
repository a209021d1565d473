// `etcdutl archive log`: prints when keys were written and deleted, in all histories.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command log_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
