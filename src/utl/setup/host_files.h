// The files of a host's folder beside its certificates: settings, etcdctl.env and install.sh.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "pki/names.h"
#include "pki/tree.h"

namespace etcd::utl {

inline constexpr const char* kHostSettingsFile = "etcd.default";
inline constexpr const char* kInstallScript = "install.sh";
inline constexpr const char* kArchiveKeyFile = "archive.key";

struct NewCluster {
  std::vector<pki::Host> hosts = {};
  std::string token = {};
  std::string archive = {};
  bool is_for_kubernetes = false;
};

// Returns the lines that all members of a new cluster share.
std::string settings_of_cluster(const NewCluster& cluster);

// Turns the settings of a member into the lines that a further member shares with it.
// Errors: kInvalid.
Result<std::string> settings_for_joining(std::string_view member);

// etcdctl gets the `endpoints`. If the settings name /etc/etcd/archive.key, and the directory has
// that key, the folder gets a copy.
Status write_host_files(pki::Tree& tree, const pki::Host& host, const std::string& shared_settings,
                        const std::vector<pki::Host>& endpoints);

}  // namespace etcd::utl
