#include "config/build_info.h"

#include "cluster/version.h"

namespace etcd::config {

std::string_view git_sha() { return ETCD_GIT_SHA; }
std::string_view product_version() { return ETCDPP_VERSION; }

void add_build_info(base::Metrics& metrics) {
  const base::Metrics::Labels labels = {
      {"version", std::string(product_version())},
      {"etcd_version", cluster::to_string(cluster::kServerVersion)},
      {"revision", std::string(git_sha())}};
  metrics.gauge("etcdpp_build_info", "The versions of etcd++ and of its etcd API. Always 1.", labels)
      .set(1);
}

}  // namespace etcd::config
