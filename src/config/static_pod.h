// Reads how the manifest of a static pod, as kubeadm writes it, starts etcd. For etcdutl.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::config {

struct StaticPod {
  std::vector<std::string> args = {};         // the program first
  std::vector<std::string> environment = {};  // KEY=value
  // By the path in the container; empty for a volume that is not a hostPath.
  std::map<std::string, std::string> host_paths = {};

  // Where an absolute path of the container is on the host; nothing if it is not there.
  std::optional<std::string> on_host(const std::string& path) const;
};

// Nothing unless `yaml` is of the kind Pod. Errors: kInvalid if it has no container "etcd", or if
// that has settings which only Kubernetes can resolve.
Result<std::optional<StaticPod>> read_static_pod(const std::string& yaml);

}  // namespace etcd::config
