// What values of a Config go together: etcd's checks in etcd's order with etcd's texts, and what this server refuses.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "base/log.h"
#include "base/result.h"
#include "config/config.h"

namespace etcd::config {

// Everything but the logging part, which make_logger() checks. Warns of settings that are allowed
// but unwise. kInvalid. kNotExist if the advertised client URLs are missing.
Status validate(const Config& config, base::Logger& logger);

// gRPC and HTTP can't be served apart on one address. kInvalid.
Status check_listen_urls(const MemberConfig& config);

// Of the versions of TLS, and whether cipher suites mean anything with them. kInvalid.
Status check_tls_versions(const SecurityConfig& config);

// Of --memory-budget. kInvalid.
Status check_memory_budget(std::uint64_t bytes);

// How much history auto-compaction keeps; none if neither is set.
struct PeriodicRetention {
  Duration period;
};
struct RevisionRetention {
  std::int64_t revisions;
};
using Retention = std::variant<std::monostate, PeriodicRetention, RevisionRetention>;
// A bare number in periodic mode is hours. kInvalid `error parsing CompactionRetention: ...`.
Result<Retention> compaction_retention(const ClusterConfig& config);

std::optional<base::LogLevel> parse_log_level(std::string_view text);

}  // namespace etcd::config
