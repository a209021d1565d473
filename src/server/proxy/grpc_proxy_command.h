// `etcd grpc-proxy start`: flags, texts and threads of the proxy (proxy/grpc_proxy.h).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "cli/command.h"

namespace etcd::server {

// The command that it has runs until a signal ends the process. It logs to `output`.
// `arguments` are those of the process.
cli::Command grpc_proxy_command(const std::shared_ptr<base::LogSink>& output,
                                const std::vector<std::string>& arguments);

}  // namespace etcd::server
