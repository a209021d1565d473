#include "config/config.h"

#include <algorithm>

#include "base/check.h"

namespace etcd::config {

Urls urls(std::string_view comma_separated) {
  auto parsed = base::parse_member_urls(comma_separated);
  CHECK(parsed.has_value(), comma_separated);
  return std::move(*parsed);
}

bool ClusterConfig::may_drop_v2_keys() const {
  return std::ranges::any_of(v2_deprecation, [](const std::string& stage) {
    return stage == "write-only-drop-data" || stage == "write-only-skip-check";
  });
}

cluster::VersionLimit ClusterConfig::version_limit() const {
  using enum cluster::VersionLimit;
  if (cluster_version == "keep") return kKeep;
  if (cluster_version == "3.6") return k36;
  return cluster_version == "3.7" ? k37 : kAuto;
}

bool Config::uses_v2_discovery() const {
  const auto url = old.texts.find("discovery");
  return url != old.texts.end() && !url->second.empty() && !is_set("initial-cluster");
}

std::string initial_cluster_of(const std::string& name, const Urls& advertised_peer_urls) {
  Texts pairs;
  for (const Url& url : advertised_peer_urls) pairs.push_back((name.empty() ? "default" : name) + "=" + url.to_string());
  return base::join(pairs, ",");
}

}  // namespace etcd::config
