// `etcdutl cert`: issues, renews, revokes and lists certificates, and rotates their CA.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command cert_command(const Settings& settings, const World& world);

}  // namespace etcd::utl
