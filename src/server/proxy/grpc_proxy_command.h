// `etcd grpc-proxy start`: flags, texts and threads of the proxy (proxy/grpc_proxy.h).
#pragma once

#include "base/log.h"
#include "cli/command.h"

namespace etcd::server {

// The command that it has runs until a signal ends the process.
cli::Command grpc_proxy_command();

}  // namespace etcd::server
