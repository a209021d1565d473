// `etcdutl space`: which prefixes take how much of a stopped member's database.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

// Reads the db like a start of the server, and needs as much memory as that.
cli::Command space_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
