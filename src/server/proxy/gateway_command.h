// `etcd gateway start`: flags, texts and threads of the TCP gateway (proxy/gateway.h).
#pragma once

#include "base/log.h"
#include "cli/command.h"

namespace etcd::server {

// `log` must outlive it. The command that it has runs until a signal ends the process.
cli::Command gateway_command(base::Logger& log, std::vector<std::string> process_arguments);

}  // namespace etcd::server
