// `etcd gateway` and `etcd grpc-proxy`: programs of their own behind the server's name.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "cli/failure.h"

namespace etcd::server {

// Returns whether the process's arguments name one of the two, and are not a server's.
bool is_proxy_command(const std::vector<std::string>& arguments);
// Runs that command, which logs to `output`. Returns the exit status.
int run_proxy_command(const std::vector<std::string>& arguments,
                      const std::shared_ptr<base::LogSink>& output);

// The failure of such a command. As in etcd, its text goes to stderr without a prefix.
tl::unexpected<cli::Failure> proxy_failure(const std::string& text);

}  // namespace etcd::server
