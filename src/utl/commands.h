// The commands of etcdutl, with etcd's names, flags, texts and exit statuses.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Program program(Settings& settings, const World& world);

}  // namespace etcd::utl
