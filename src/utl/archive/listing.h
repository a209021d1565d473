// `etcdutl archive list`: prints what an archive holds.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

// It prints a line for each span of states that can be restored without a gap.
cli::Command list_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
