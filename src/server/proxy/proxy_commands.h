// `etcd gateway` and `etcd grpc-proxy`: programs of their own behind the server's name.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/failure.h"

namespace etcd::server {

// Runs the command that the process's arguments name, if it is one of the two, and returns the exit
// status. Nothing: they are a server's.
std::optional<int> run_proxy_command(const std::vector<std::string>& arguments);

// The failure of such a command. As in etcd, its text goes to stderr without a prefix.
tl::unexpected<cli::Failure> proxy_failure(const std::string& text);

}  // namespace etcd::server
