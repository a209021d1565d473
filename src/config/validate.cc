#include "config/validate.h"

#include <algorithm>

#include "base/go_text.h"
#include "base/memory_budget.h"
#include "base/wire.h"
#include "config/flags.h"

namespace etcd::config {

namespace {

constexpr std::uint64_t kMaxElectionMs = 50'000;
constexpr std::int64_t kMaxSamplingRate = 1'000'000;

tl::unexpected<Error> invalid(std::string text) { return fail(Errc::kInvalid, std::move(text)); }

// What is listened on must be an address, not a name that DNS could send elsewhere.
Status check_bind_urls(const Urls& urls) {
  for (const Url& url : urls) {
    if (url.is_unix()) continue;
    TRY_ASSIGN(const base::HostPort place, base::split_host_port(url.host));
    if (place.host != "localhost" && !base::is_ip_address(place.host)) {
      return invalid("expected IP in URL for binding (" + url.to_string() + ")");
    }
  }
  return {};
}

Status check_advertised_urls(const Urls& urls) {
  for (const Url& url : urls) {
    if (url.is_unix()) continue;
    TRY_ASSIGN(const base::HostPort place, base::split_host_port(url.host));
    if (place.host.empty()) return invalid("unexpected empty host (" + url.to_string() + ")");
  }
  return {};
}

Status check_urls(const Config& config, base::Logger& logger) {
  const MemberConfig& member = config.member;
  TRY(check_bind_urls(member.listen_peer_urls));
  TRY(check_bind_urls(member.listen_client_urls));
  TRY(check_bind_urls(member.listen_client_http_urls));
  if (member.listen_client_http_urls.empty()) {
    logger.warn("Running http and grpc server on single port. This is not recommended for production.");
  }
  TRY(check_bind_urls(config.monitoring.listen_metrics_urls));
  const ClusterConfig& cluster = config.cluster;
  const auto quoted = [](const Urls& urls) { return base::go_quote(base::join(base::to_strings(urls), ",")); };
  if (const Status peers = check_advertised_urls(cluster.initial_advertise_peer_urls); !peers.has_value()) {
    return invalid("--initial-advertise-peer-urls " + quoted(cluster.initial_advertise_peer_urls) + " must be \"host:port\" (" +
                   peers.error().detail + ")");
  }
  if (const Status clients = check_advertised_urls(cluster.advertise_client_urls); !clients.has_value()) {
    return invalid("--advertise-client-urls " + quoted(cluster.advertise_client_urls) +
                   " must be in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\" (" +
                   clients.error().detail + ")");
  }
  return {};
}

Status check_bootstrap(const Config& config) {
  const DiscoveryConfig& discovery = config.discovery;
  const std::string& state = config.cluster.initial_cluster_state;
  if (state != "new" && state != "existing") return invalid("unexpected clusterState " + base::go_quote(state));
  const int ways = int(!config.cluster.initial_cluster.empty()) + int(!discovery.srv.empty()) + int(!discovery.endpoints.empty());
  if (ways > 1) {
    return invalid(
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
  }
  if (discovery.token.empty() != discovery.endpoints.empty()) {
    return invalid("both --discovery-token and --discovery-endpoints must be set");
  }
  for (const std::string& endpoint : discovery.endpoints) {
    if (base::trimmed(endpoint).empty()) return invalid("--discovery-endpoints must not contain empty endpoints");
  }
  return {};
}

Status check_timing(const MemberConfig& member) {
  const std::string heartbeat = std::to_string(member.heartbeat_ms) + "ms";
  const std::string election = std::to_string(member.election_ms) + "ms";
  if (member.heartbeat_ms == 0) return invalid("--heartbeat-interval must be >0 (set to 0ms)");
  if (member.election_ms == 0) return invalid("--election-timeout must be >0 (set to 0ms)");
  if (member.heartbeat_ms > member.election_ms / 5) {
    return invalid("--election-timeout[" + election + "] should be at least as 5 times as --heartbeat-interval[" + heartbeat + "]");
  }
  if (member.election_ms > kMaxElectionMs) {
    return invalid("--election-timeout[" + election + "] is too long, and should be set less than " + std::to_string(kMaxElectionMs) +
                   "ms");
  }
  return {};
}

Status check_auto_compaction(const ClusterConfig& cluster) {
  const std::string& mode = cluster.auto_compaction_mode;
  if (mode.empty()) return invalid("undefined auto-compaction-mode");
  if (mode != "periodic" && mode != "revision") return invalid("unknown auto-compaction-mode " + base::go_quote(mode));
  return {};
}

Status check_tracing(const MonitoringConfig& monitoring) {
  if (!monitoring.enable_distributed_tracing) return {};
  const std::int64_t rate = monitoring.tracing_sampling_rate_per_million;
  if (rate < 0) return invalid("distributed tracing configurition is not valid: (tracing sampling rate must be positive)");
  if (rate > kMaxSamplingRate) {
    return invalid("distributed tracing configurition is not valid: (tracing sampling rate must be less than " +
                   std::to_string(kMaxSamplingRate) + ")");
  }
  return {};
}

Status check_features(const FeatureGates& features, base::Logger& logger) {
  const bool checkpoint = features.enabled("LeaseCheckpoint");
  const bool persist = features.enabled("LeaseCheckpointPersist");
  if (checkpoint && !persist) {
    logger.warn("Detected that checkpointing is enabled without persistence. Consider enabling feature gate LeaseCheckpointPersist");
  }
  if (persist && !checkpoint) {
    return invalid("enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
  }
  return {};
}

// A member tells the others of itself through the log, where only UTF-8 can be read back.
Status check_published(const Config& config) {
  if (!base::is_utf8(config.member.name)) return invalid("--name must be UTF-8: " + base::go_quote(config.member.name));
  for (const Url& url : config.cluster.advertise_client_urls) {
    if (!base::is_utf8(url.to_string())) return invalid("--advertise-client-urls must be UTF-8: " + base::go_quote(url.to_string()));
  }
  return {};
}

Status check_lifecycle(const Config& config) {
  const LifecycleConfig& flags = config.lifecycle;
  const bool restores = !flags.restore_from.empty();
  if (config.repair.join.empty() &&
      (restores || flags.shrink_on_stop || flags.require_empty_archive))
    return invalid("--restore-from, --shrink-on-stop and --require-empty-archive need --join");
  if (restores && !config.is_set("initial-cluster"))
    return invalid("--restore-from needs --initial-cluster");
  if (flags.restore_from == kFromArchive) {
    if (config.archive.to.empty()) return invalid("--restore-from=archive needs --archive-to");
  } else if (flags.restore_to != LifecycleConfig().restore_to || !flags.restore_history.empty()) {
    return invalid("--restore-to and --restore-history need --restore-from=archive");
  }
  return {};
}

Status check_witness(const ClusterConfig& cluster) {
  if (cluster.witness.empty()) return {};
  if (!cluster.witness.starts_with("s3://") && !cluster.witness.starts_with('/'))
    return invalid("--witness must be s3://BUCKET/PREFIX, or the absolute path of a directory");
  if (!base::is_utf8(cluster.witness)) return invalid("--witness must be UTF-8");
  if (!cluster.pre_vote) return invalid("--witness needs --pre-vote");
  return {};
}

// 0: the highest there is.
Result<int> tls_version(const std::string& text) {
  if (text.empty()) return 0;
  if (text == "TLS1.2") return 12;
  if (text == "TLS1.3") return 13;
  return invalid("unexpected TLS version " + base::go_quote(text) + " (must be one of: TLS1.2, TLS1.3)");
}

// Such a location is valid, and may already hold an archive.
void warn_of_parameters_in_prefix(std::string_view flag, std::string_view location,
                                  base::Logger& logger) {
  if (!location.starts_with("s3://") || location.find('?') != std::string_view::npos) return;
  if (location.find('=', location.find('&')) == std::string_view::npos) return;
  logger.warn("the text after '&' is part of the S3 prefix; parameters must begin with '?'",
              {{"flag", flag}});
}

}  // namespace

// zap takes names in any case, and "" for info.
std::optional<base::LogLevel> parse_log_level(std::string_view text) {
  const std::string lower = base::lower_case(text);
  if (lower == "debug") return base::LogLevel::kDebug;
  if (lower == "info" || lower.empty()) return base::LogLevel::kInfo;
  if (lower == "warn" || lower == "warning") return base::LogLevel::kWarn;
  if (lower == "error") return base::LogLevel::kError;
  if (lower == "panic" || lower == "dpanic") return base::LogLevel::kPanic;
  if (lower == "fatal") return base::LogLevel::kFatal;
  return std::nullopt;
}

Status check_tls_versions(const SecurityConfig& security) {
  TRY_ASSIGN(const int lowest, tls_version(security.tls_min_version));
  TRY_ASSIGN(const int highest, tls_version(security.tls_max_version));
  if (highest != 0 && lowest > highest) {
    return invalid("min version (" + security.tls_min_version + ") is greater than max version (" + security.tls_max_version + ")");
  }
  if (lowest == 13 && !security.cipher_suites.empty()) {
    return invalid("cipher suites cannot be configured when only TLS1.3 is enabled");
  }
  return {};
}

Status validate(const Config& config, base::Logger& logger) {
  TRY(check_urls(config, logger));
  TRY(check_published(config));
  TRY(check_bootstrap(config));
  TRY(check_timing(config.member));
  if (config.cluster.advertise_client_urls.empty()) {
    return fail(Errc::kNotExist,
                "--advertise-client-urls is required when --listen-client-urls is set explicitly");
  }
  TRY(check_auto_compaction(config.cluster));
  TRY(check_tracing(config.monitoring));
  TRY(check_features(config.features, logger));
  TRY(check_lifecycle(config));
  warn_of_parameters_in_prefix("archive-to", config.archive.to, logger);
  warn_of_parameters_in_prefix("witness", config.cluster.witness, logger);
  if (config.maintenance.compact_hash_check_time <= Duration(0)) {
    return invalid("--compact-hash-check-time must be >0 (set to " + base::format_duration(config.maintenance.compact_hash_check_time) + ")");
  }
  if (config.archive.keep < Duration(0)) {
    return invalid("--archive-keep must not be negative (set to " +
                   base::format_duration(config.archive.keep) + ")");
  }
  if (config.repair.scrub_interval < Duration(0)) {
    return invalid("--scrub-interval must not be negative (set to " +
                   base::format_duration(config.repair.scrub_interval) + ")");
  }
  if (const auto limit = config.extensions.background_io_limit; limit > 0 && limit < (1 << 20)) {
    return invalid("--background-io-limit must be 0 or at least 1048576 bytes a second (set to " +
                   std::to_string(limit) + ")");
  }
  TRY(check_witness(config.cluster));
  TRY(check_memory_budget(config.extensions.memory_budget));
  if (const Duration absent = config.repair.remove_absent_after;
      absent != Duration(0) && absent < std::chrono::seconds(1)) {
    return invalid("--remove-absent-after must be 0 or at least 1s (set to " +
                   base::format_duration(absent) + ")");
  }
  if (config.member.name == "default") {
    logger.warn("it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple "
                "members have the same default name",
                {{"name", config.member.name}});
  }
  return check_tls_versions(config.security);
}

Status check_listen_urls(const MemberConfig& config) {
  for (const Url& http_url : config.listen_client_http_urls) {
    for (const Url& client_url : config.listen_client_urls) {
      if (http_url.address() != client_url.address()) continue;
      return invalid("cannot bind both --listen-client-urls and --listen-client-http-urls on the same url " + http_url.to_string());
    }
  }
  return {};
}

Status check_memory_budget(std::uint64_t bytes) {
  constexpr std::uint64_t kMin = base::MemoryBudget::kMinBytes;
  if (bytes == 0 || bytes >= kMin) return {};
  return invalid("--memory-budget must be 0 or at least " + std::to_string(kMin) +
                 " bytes (set to " + std::to_string(bytes) + ")");
}

Result<Retention> compaction_retention(const ClusterConfig& config) {
  const std::string text = config.auto_compaction_retention.empty() ? "0" : config.auto_compaction_retention;
  const bool decimal = text.find_first_not_of("0123456789") == std::string::npos;
  if (!decimal) {
    const auto period = base::parse_duration(text);
    if (!period.has_value()) return invalid("error parsing CompactionRetention: " + period.error().detail);
    if (*period == Duration(0)) return Retention();
    if (*period < Duration(0)) return invalid("error parsing CompactionRetention: " + text + " is negative");
    if (config.auto_compaction_mode == "revision") return Retention(RevisionRetention{period->count()});  // of nanoseconds, as etcd reads it
    return Retention(PeriodicRetention{*period});
  }
  constexpr std::uint64_t kMaxHours = 2'562'047;
  const auto number = base::parse_uint(text.substr(std::min(text.find_first_not_of('0'), text.size() - 1)));
  if (number.fault || (config.auto_compaction_mode == "periodic" && number.value > kMaxHours) || number.value > INT64_MAX) {
    return invalid("error parsing CompactionRetention: " + text + " is too large");
  }
  if (number.value == 0) return Retention();
  const auto count = static_cast<std::int64_t>(number.value);
  if (config.auto_compaction_mode == "revision") return Retention(RevisionRetention{count});
  return Retention(PeriodicRetention{std::chrono::hours(count)});
}

}  // namespace etcd::config
