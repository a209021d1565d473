// `etcdutl archive put-back` and `etcdutl put-back`.
#pragma once

#include "cli/command.h"
#include "utl/settings.h"

namespace etcd::utl {

cli::Command archive_put_back_command(const Settings& settings, const World& world);
cli::Command put_back_command(Settings& settings, const World& world);

}  // namespace etcd::utl
