// `etcdutl archive get`, `log` and `put-back`: looks into the past of a cluster.
#pragma once

#include <vector>

#include "cli/command.h"
#include "utl/commands.h"

namespace etcd::utl {

cli::Outcome outcome_of(const Status& status);

std::vector<cli::Command> past_commands(const Settings& settings, const World& world);

}  // namespace etcd::utl
