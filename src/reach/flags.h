// Flags: how a tool connects and logs in, from its command line and from ETCDCTL_* variables.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/flag.h"

namespace etcd::reach {

inline constexpr base::Duration kDefaultTimeout = std::chrono::seconds(5);

// The defaults are those of Go's etcdctl.
struct Flags {
  std::vector<std::string> endpoints = {"127.0.0.1:2379"};
  base::Duration command_timeout = kDefaultTimeout;
  base::Duration dial_timeout = std::chrono::seconds(2);
  base::Duration keepalive_time = std::chrono::seconds(2);
  base::Duration keepalive_timeout = std::chrono::seconds(6);
  std::int64_t max_request_bytes = 0;
  std::int64_t max_recv_bytes = 0;

  std::string user = {}, password = {}, token = {};
  std::string cert = {}, key = {}, cacert = {};
  bool insecure_transport = true;
  bool insecure_skip_tls_verify = false;

  std::string discovery_srv = {}, discovery_srv_name = {};
  bool insecure_discovery = true;

  bool has_cert = false, has_key = false, has_cacert = false;  // set, but possibly to ""
  bool has_command_timeout = false, has_dial_timeout = false;
  std::map<std::string_view, bool> has_other = {};  // The keys are the names of the other flags.
};

// Returns the flags for a command line, bound to `flags`.
std::vector<cli::Flag> table_of(Flags& flags);

// Sets each flag of `table` that the command line has not set from its variable. The table is
// bound to `flags`, and may have more flags of the tool.
void read_variables(Flags& flags, std::vector<cli::Flag>& table);

}  // namespace etcd::reach
