// `etcdutl export`: prints the keys of an archive, a snapshot or kept files, as `etcdctl export`
// does.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command export_command(Settings& settings, const World& world);

}  // namespace etcd::utl
