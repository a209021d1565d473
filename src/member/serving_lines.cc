#include "member/serving_lines.h"

#include "base/go_text.h"
#include "cluster/version_text.h"

namespace etcd::member {

using cluster::to_hex;

void log_ports(const MemberConfig& member, base::Logger& logger) {
  logger.info("configuring peer listeners",
              {{"listen-peer-urls", base::to_strings(member.listen_peer_urls)}});
  logger.info("configuring client listeners",
              {{"listen-client-urls", base::to_strings(member.listen_client_urls)}});
}

void log_quota(std::int64_t quota_bytes, base::Logger& logger) {
  constexpr std::int64_t kMost = std::int64_t{8} << 30;
  const auto size = [](std::int64_t bytes) {
    return base::human_bytes(static_cast<std::uint64_t>(bytes));
  };
  const base::LogField name("quota-name", "v3-applier");
  const base::LogField bytes("quota-size-bytes",
                             quota_bytes == 0 ? config::kDefaultQuotaBytes : quota_bytes);
  if (quota_bytes < 0) return logger.info("disabled backend quota", {name, bytes});
  if (quota_bytes == 0) {
    return logger.info("enabled backend quota with default value",
                       {name, bytes, {"quota-size", size(config::kDefaultQuotaBytes)}});
  }
  if (quota_bytes > kMost) {
    logger.warn("quota exceeds the maximum value", {name,
                                                    bytes,
                                                    {"quota-size", size(quota_bytes)},
                                                    {"quota-maximum-size-bytes", kMost},
                                                    {"quota-maximum-size", size(kMost)}});
  }
  logger.info("enabled backend quota", {name, bytes, {"quota-size", size(quota_bytes)}});
}

void log_request_limit(std::uint64_t max_request_bytes, base::Logger& logger) {
  constexpr std::uint64_t kRecommended = 10 * 1024 * 1024;
  if (max_request_bytes <= kRecommended) return;
  logger.warn("exceeded recommended request limit",
              {{"max-request-bytes", max_request_bytes},
               {"max-request-size", base::human_bytes(max_request_bytes)},
               {"recommended-request-bytes", kRecommended},
               {"recommended-request-size", base::human_bytes(kRecommended)}});
}

void log_member_starts(const node::NodeStatus& status, const std::string& cluster_version,
                       base::Logger& logger) {
  base::Logger::Fields fields = {{"local-member-id", to_hex(status.member_id)},
                                 {"local-server-version", to_string(cluster::kServerVersion)}};
  if (cluster_version.empty()) {
    fields.emplace_back("cluster-version", "to_be_decided");
  } else {
    fields.emplace_back("cluster-id", to_hex(status.cluster_id));
    fields.emplace_back("cluster-version", cluster::without_patch(cluster_version));
  }
  logger.info("starting etcd server", fields);
}

void log_serving(const Config& config, MemberId member, base::Logger& logger) {
  const auto urls = [](const Urls& list) { return base::to_strings(list); };
  logger.info("now serving peer/client/metrics",
              {{"local-member-id", to_hex(member)},
               {"initial-advertise-peer-urls", urls(config.cluster.initial_advertise_peer_urls)},
               {"listen-peer-urls", urls(config.member.listen_peer_urls)},
               {"advertise-client-urls", urls(config.cluster.advertise_client_urls)},
               {"listen-client-urls", urls(config.member.listen_client_urls)},
               {"listen-metrics-urls", urls(config.monitoring.listen_metrics_urls)}});
}

}  // namespace etcd::member
