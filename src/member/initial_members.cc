#include "member/initial_members.h"

#include <algorithm>

#include "base/check.h"
#include "cluster/identity.h"
#include "member/discovery.h"
#include "member/registry_client.h"

namespace etcd::member {

namespace {

using cluster::InitialMember;

Result<std::vector<InitialMember>> named_members(const Config& config, const NameService& names, base::Logger& logger) {
  if (config.discovery.srv.empty()) return cluster::parse_initial_cluster(config.cluster.initial_cluster);
  TRY_ASSIGN(const std::string found, initial_cluster_from_dns(config, names, logger));
  return cluster::parse_initial_cluster(found);
}

// The member's own id follows from its own URLs alone: it has to be known before the others are.
Result<std::vector<InitialMember>> registered_members(const Config& config, base::Logger& logger) {
  if (!config.cluster.is_new()) return fail(Errc::kInvalid, "discovery URL should not be set when joining existing initial cluster");
  logger.info("Bootstrapping cluster using v3 discovery.");
  const Urls& urls = config.cluster.initial_advertise_peer_urls;
  const DiscoveringMember self{
      .token = config.discovery.token,
      .id = cluster::member_id(base::to_strings(urls), config.discovery.token),
      .peer_urls = config::initial_cluster_of(config.member.name, urls)};
  TRY_ASSIGN(const Registry registry, open_registry(config.discovery));
  TRY_ASSIGN(const std::string found, join_by_discovery(registry, self, logger));
  return cluster::parse_initial_cluster(found);
}

Status check_advertised(const Config& config, const std::vector<InitialMember>& members, const NameService& names, base::Logger& logger) {
  const auto local = std::ranges::find(members, config.member.name, &InitialMember::name);
  CHECK(local != members.end(), config.member.name);
  const NameService in_time = dns::patient(names, logger);
  return cluster::check_advertised(*local,
                                   base::to_strings(config.cluster.initial_advertise_peer_urls),
                                   [&](const Texts& urls) { return dns::resolved(urls, in_time); });
}

}  // namespace

std::string expected_name(const Config& config, const std::vector<InitialMember>& members) {
  const bool are_secure = cluster::to_string(members).find("https://") != std::string::npos;
  return are_secure && config.security.peer.trusted_ca_file.empty() ? config.discovery.srv : "";
}

Result<std::vector<InitialMember>> initial_members(const Config& config, const NameService& names, base::Logger& logger) {
  if (config.uses_v2_discovery()) {
    return fail(Errc::kInvalid,
                "--discovery needs the v2 API; use --discovery-endpoints or --initial-cluster");
  }
  const bool are_registered = !config.discovery.endpoints.empty();
  auto members = are_registered ? registered_members(config, logger) : named_members(config, names, logger);
  if (!members) return fail(Errc::kInvalid, (are_registered ? "" : "error setting up initial cluster: ") + describe(members.error()));
  TRY(cluster::check_initial_cluster(*members, config.member.name));
  if (config.cluster.is_new()) TRY(check_advertised(config, *members, names, logger));
  return members;
}

}  // namespace etcd::member
