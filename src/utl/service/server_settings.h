// The settings with which this host starts its server, as far as the tools need them. They are
// read by the server's own code (config/load_config.h), so defaults and precedence are the same.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "cluster/version_policy.h"

namespace etcd::utl {

// Paths are those of the host.
struct ServerSettings {
  std::string name = {};
  std::string initial_cluster = {};  // empty with discovery
  bool has_initial_cluster = false;  // false: it is the default
  bool expects_peers = false;        // --join, or --initial-cluster-state=existing
  std::string peer_urls = {};
  bool forces_new_cluster = false;
  // An error if the settings do not say where the folder is on this host.
  Result<std::string> data_folder = {};
  Result<std::string> wal_folder = {};        // empty: within the data folder
  Result<std::string> archive = {};           // empty: none
  Result<std::string> key_file = {};          // empty: none
  std::string user = {};                      // empty: unknown
  std::vector<std::string> environment = {};  // KEY=value
  std::vector<std::string> old_flags = {};    // see config::describe_old_flags()
  cluster::VersionLimit version_limit = cluster::VersionLimit::kAuto;
  bool may_drop_v2_keys = false;
  std::vector<std::string> advertised_client_urls = {};
  std::vector<std::string> endpoints = {};  // This host may reach the server at these URLs.
  // The files with which a client gets in; empty if they are not needed, or not on this host.
  std::string ca_file = {};
  std::string cert_file = {};
  std::string cert_key_file = {};
};

struct HostFacts {
  base::FileSystem& files;
  std::vector<std::string> environment = {};  // of this process
  std::string name = {};
  Result<std::string> default_address = fail(Errc::kNotExist);  // see config/default_host.h
  bool asks_system = false;  // Whether to ask systemd, and to look at processes.
};

// `source` is "environment", "process" (the only server that runs on this host), "process:ID", a
// unit of systemd (*.service), or a file: of variables, the server's configuration file, or the
// manifest of a static pod. A source that is not understood is an error, never the defaults.
// Errors: kNotExist, kInvalid, kIo.
Result<ServerSettings> read_server_settings(const std::string& source, const HostFacts& host);
// The same for --settings-from of this process. Errors: kInvalid.
Result<ServerSettings> read_own_server_settings(const std::string& source, base::FileSystem& files);
// Prints the member's name and directory to stderr, so that a wrong source is noticed.
void note_found_member(const ServerSettings& server);

// For the help of --settings-from.
inline constexpr std::string_view kSettingsSources =
    "`SOURCE` has the settings of this host's member: etcd.service, a file of variables, the "
    "configuration file, a static pod's manifest, 'process' or 'environment'";

// Sets `flag` from the settings, unless the command line has set it. Errors: kInvalid.
Status complete_path(std::string& flag, const Result<std::string>& setting,
                     const std::string& flag_name);
// The server's variables for AWS replace all of this process: a mixture would not be valid.
void adopt_storage_variables(const ServerSettings& server);

}  // namespace etcd::utl
