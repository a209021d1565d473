#include "peer/identity.h"

#include "base/url.h"
#include "cluster/version.h"

namespace etcd::peer {

namespace {

constexpr std::string_view kMinClusterVersion = "3.5.0";  // see cluster::kOldestPeer
constexpr std::string_view kVersionBefore21 = "2.0.0";  // of members that send none

// Nothing for what is no version.
std::optional<cluster::Version> version_in(const rpc::Metadata& fields, std::string_view name) {
  const auto version = cluster::parse_version(fields.find(name).value_or(kVersionBefore21));
  if (!version) return std::nullopt;
  return cluster::minor_of(*version);
}

bool is_compatible(const rpc::Metadata& fields) {
  const auto server = version_in(fields, "x-server-version");
  const auto min_cluster = version_in(fields, "x-min-cluster-version");
  return server && min_cluster && *server >= *cluster::parse_version(kMinClusterVersion) && *min_cluster <= cluster::minor_of(cluster::kServerVersion);
}

}  // namespace

rpc::HttpFields request_fields(const Identity& identity) {
  rpc::HttpFields fields = {{"X-Server-From", to_hex(identity.member)},
                            {"X-Server-Version", cluster::to_string(cluster::kServerVersion)},
                            {"X-Min-Cluster-Version", std::string(kMinClusterVersion)},
                            {"X-Etcd-Cluster-ID", to_hex(identity.cluster)},
                            {"X-PeerURLs", base::join(identity.peer_urls, ",")}};
  if (!identity.process.empty()) fields.emplace_back(kProcessField, identity.process);
  return fields;
}

std::optional<std::string_view> refusal(const Identity& identity, const rpc::Metadata& fields) {
  if (!is_compatible(fields)) return "incompatible version";
  if (fields.find("x-etcd-cluster-id").value_or("") != to_hex(identity.cluster)) return "cluster ID mismatch";
  return std::nullopt;
}

base::Logger::Fields refusal_fields(const Identity& identity, const rpc::Metadata& fields) {
  const auto sent = [&](std::string_view name, std::string_view without = {}) {
    return fields.find(name).value_or(without);
  };
  return {{"local-member-id", to_hex(identity.member)},
          {"local-member-cluster-id", to_hex(identity.cluster)},
          {"local-member-server-version", cluster::to_string(cluster::kServerVersion)},
          {"local-member-server-minimum-cluster-version", kMinClusterVersion},
          {"remote-peer-server-name", sent("x-server-from")},
          {"remote-peer-server-version", sent("x-server-version", kVersionBefore21)},
          {"remote-peer-server-minimum-cluster-version",
           sent("x-min-cluster-version", kVersionBefore21)},
          {"remote-peer-cluster-id", sent("x-etcd-cluster-id")}};
}

}  // namespace etcd::peer
