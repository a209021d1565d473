// `etcdutl init`: writes the certificates and settings of a new cluster.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command init_command(const World& world);

}  // namespace etcd::utl
