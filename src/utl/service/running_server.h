// What the kernel and systemd know about a server on this host.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace etcd::utl {

struct ServerProcess {
  std::vector<std::string> args = {};
  std::vector<std::string> environment = {};  // KEY=value
  std::string root = {};            // Its "/" is here for this process; empty if both share it.
  std::string working_folder = {};  // It is a path of the server.
};

// Returns the ids of the processes that run a member of etcd. With `unit`, only those of that unit.
std::vector<int> find_server_processes(const std::string& unit = {});
// Errors: kInvalid if there is no such server, or this user may not read it.
Result<ServerProcess> read_server_process(int id);

// Returns the unit's file and its drop-ins as systemd has them. Returns nothing if systemd does not
// run, does not answer, or does not know the unit.
std::vector<std::string> ask_systemd_for_files(const std::string& unit);

}  // namespace etcd::utl
