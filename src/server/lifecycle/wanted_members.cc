#include "server/lifecycle/wanted_members.h"

#include <algorithm>

#include "cluster/bootstrap.h"
#include "server/flags.h"

namespace etcd::server {

bool is_unwanted(const Config& config, base::FileSystem& files, const std::string& name) {
  const LifecycleConfig& lifecycle = config.lifecycle;
  // A member that has never started has no name.
  if (!lifecycle.shrink_on_stop || lifecycle.flags_dir.empty() || name.empty()) return false;
  const auto text = read_flag_file(files, base::join_path(lifecycle.flags_dir, "initial-cluster"));
  if (!text) return false;
  const auto wanted = cluster::parse_initial_cluster(*text);
  if (!wanted) return false;
  const auto is_listed = [&](const std::string& member) {
    return std::ranges::count(*wanted, member, &cluster::InitialMember::name) > 0;
  };
  return is_listed(config.member.name) && !is_listed(name);
}

}  // namespace etcd::server
