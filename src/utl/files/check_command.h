// `etcdutl check`: looks for damage in a stopped member's files, or in a snapshot.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

// The command exits with 1 if it finds damage, after it has printed its report.
cli::Command check_command(Settings& settings, const World& world);

}  // namespace etcd::utl
