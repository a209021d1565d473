#include "server/proxy/grpc_proxy_command.h"

#include <unistd.h>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "api/metrics/memory_metrics.h"
#include "api/metrics/serving_metrics.h"
#include "base/metrics.h"
#include "base/process_limits.h"
#include "base/random_number.h"
#include "base/url.h"
#include "cli/output.h"
#include "config/validate.h"
#include "dns/name_service.h"
#include "member/threads.h"
#include "member/worker_threads.h"
#include "proxy/grpc_proxy.h"
#include "rpc/server.h"
#include "server/init_notice.h"
#include "server/memory_watch.h"
#include "server/pprof/pages.h"
#include "server/proxy/grpc_proxy_flags.h"
#include "server/proxy/proxy_commands.h"
#include "tls/cipher_suites.h"
#include "tls/common_name.h"
#include "tls/self_signed.h"

namespace etcd::server {

namespace {

cli::Outcome check_tls(const GrpcProxyFlags& flags) {
  if (flags.auto_tls && flags.years == 0)
    return proxy_failure("selfSignedCertValidity is invalid,it should be greater than 0");
  config::SecurityConfig only_lowest;
  only_lowest.tls_min_version = flags.security.tls_min_version;
  if (const Status lowest = check_tls_versions(only_lowest); !lowest) {
    return proxy_failure("tls-min-version is invalid: " + describe(lowest.error()));
  }
  config::SecurityConfig only_highest;
  only_highest.tls_min_version = "";
  only_highest.tls_max_version = flags.security.tls_max_version;
  if (const Status highest = check_tls_versions(only_highest); !highest) {
    return proxy_failure("tls-max-version is invalid: " + describe(highest.error()));
  }
  const Status together = check_tls_versions(flags.security);
  return together ? cli::Outcome() : proxy_failure(describe(together.error()));
}

cli::Outcome check(const GrpcProxyFlags& flags) {
  if (!flags.leasing_prefix.empty()) {
    return proxy_failure(
        "--experimental-leasing-prefix is not supported: writes through this proxy would not "
        "revoke the keys that Go's proxies have leased, so those would serve old values. Remove "
        "the flag from all proxies of the cluster, starting with Go's");
  }
  if (!flags.resolver_prefix.empty() && flags.resolver_ttl < 1) {
    return proxy_failure("invalid resolver-ttl " + std::to_string(flags.resolver_ttl));
  }
  if (flags.resolver_prefix.empty() && flags.resolver_ttl > 0)
    return proxy_failure("invalid resolver-prefix \"\"");
  if (!flags.resolver_prefix.empty() && flags.advertised_url.empty())
    return proxy_failure("invalid advertise-client-url \"\"");
  return check_tls(flags);
}

// Returns null if clients connect without TLS.
Result<std::shared_ptr<tls::Context>> open_listen_tls(const GrpcProxyFlags& flags,
                                                      base::FileSystem& files, base::Logger& log) {
  tls::Settings settings = flags.listen_tls;
  if (!settings.has_certificate() && settings.trusted_ca_file.empty()) {
    if (!flags.auto_tls) return nullptr;
    const std::string folder =
        base::join_path(base::join_path(flags.data_folder, "fixtures"), "proxy");
    TRY_ASSIGN(const tls::SelfSigned pair,
               tls::self_signed(folder, {flags.listen_address}, flags.years, files,
                                base::system_clock(), log));
    settings.cert_file = pair.cert_file;
    settings.key_file = pair.key_file;
  }
  settings.cipher_suites = flags.security.cipher_suites;
  TRY(tls::check_cipher_suites(settings.cipher_suites));
  const auto version = [](const std::string& text, tls::Version otherwise) {
    if (text == "TLS1.2") return tls::Version::kTls12;
    return text == "TLS1.3" ? tls::Version::kTls13 : otherwise;
  };
  settings.lowest = version(flags.security.tls_min_version, tls::Version::kTls12);
  settings.highest = version(flags.security.tls_max_version, tls::Version::kAny);
  return tls::Context::open(tls::Role::kServer, settings, {}, base::system_clock(), log);
}

std::string host_name() {
  std::array<char, 256> name{};
  (void)::gethostname(name.data(), name.size() - 1);
  return name.data();
}

proxy::GrpcProxy::Options proxy_options(const GrpcProxyFlags& flags) {
  return {.key_prefix = flags.key_prefix,
          .kv = {.orders_reads = flags.orders_reads},
          .membership = {.advertised_url = flags.advertised_url,
                         .prefix = flags.resolver_prefix,
                         .ttl_s = flags.resolver_ttl,
                         .host_name = host_name()},
          .pages = {.is_advertised = !flags.advertised_url.empty()},
          .sync_interval = flags.sync_interval};
}

Result<std::vector<std::string>> endpoints_of(const GrpcProxyFlags& flags, base::Logger& log) {
  TRY_ASSIGN(const auto found, found_endpoints(flags.discovery, dns::system_name_service(), log));
  std::vector<std::string> endpoints;
  for (const dns::ClientEndpoint& one : found) endpoints.push_back(one.url);
  return endpoints.empty() ? flags.endpoints : endpoints;
}

// The request for a member's /metrics uses the same TLS files as gRPC.
Result<std::shared_ptr<tls::Context>> pages_tls(const GrpcProxyFlags& flags,
                                                const std::string& endpoint, base::Logger& log) {
  if (!endpoint.starts_with("https://") && (endpoint.starts_with("http://") || !flags.tls.is_set()))
    return nullptr;
  tls::Settings settings;
  settings.cert_file = flags.tls.cert;
  settings.key_file = flags.tls.key;
  settings.trusted_ca_file = flags.tls.ca;
  settings.verify_server = !flags.tls.skips_verification;
  return tls::Context::open(tls::Role::kClient, settings, {}, base::system_clock(), log);
}

Status listen(rpc::Server& server, const std::string& address, rpc::Serves serves,
              const std::shared_ptr<tls::Context>& tls) {
  const auto secured =
      tls ? std::make_shared<const rpc::TlsListen>(rpc::TlsListen{.context = tls}) : nullptr;
  TRY(server.listen(address, serves, secured));
  return {};
}

// If the certificate had a common name, etcd would treat all of the proxy's clients as that user.
Status check_own_certificate(const client::TlsFiles& tls) {
  if (tls.cert.empty()) return {};
  TRY_ASSIGN(const std::string name, tls::common_name_in(tls.cert));
  if (name.empty()) return {};
  return fail(Errc::kInvalid, "cert has non empty Common Name (" + name + "): " + tls.cert);
}

Status run(const GrpcProxyFlags& flags, const std::vector<std::string>& arguments,
           base::Logger& log) {
  const auto files = base::posix_file_system();
  TRY(check_own_certificate(flags.tls));
  TRY_ASSIGN(const std::vector<std::string> endpoints, endpoints_of(flags, log));
  TRY_ASSIGN(const std::shared_ptr<tls::Context> tls, open_listen_tls(flags, *files, log));
  member::ProcessClock clock;
  clock.start();
  MemoryWatch memory(flags.memory_budget, log);
  memory.start();
  rpc::Loop loop(clock);
  member::WorkerThreads names("names", member::computing_thread_count(base::usable_cores()),
                              base::system_clock());
  names.start();
  client::Options to_cluster = client_options(flags, endpoints);
  to_cluster.run_apart = [&](std::function<void()> job) { names.push(std::move(job)); };
  to_cluster.first_endpoint = base::random_number();
  base::Metrics metrics;
  TRY_ASSIGN(const auto members, proxy::Members::open(loop, to_cluster, {}, metrics, log));
  api::ServingMetrics serving(metrics);
  api::export_memory(memory.budget(), metrics);
  proxy::GrpcProxy::Options options = proxy_options(flags);
  options.kv.memory = memory.budget();
  TRY_ASSIGN(options.pages.tls, pages_tls(flags, endpoints.front(), log));
  options.pages.run_blocking = [&](proxy::BlockingJob job) { names.push(std::move(job)); };
  options.pages.own_metrics = [&] {
    serving.update();
    return metrics.text();
  };
  std::optional<pprof::Pages> profiles;
  if (flags.has_profiles) {
    profiles.emplace(arguments, clock, log).start();
    options.pages.pprof = std::bind_front(&pprof::Pages::serve, &*profiles);
  }
  proxy::GrpcProxy proxy(*members, std::move(options), metrics, log);

  rpc::Options to_clients = server_options(flags);
  to_clients.use_budget(memory.budget());
  rpc::Server server(to_clients, proxy.services(), proxy.http_handler(), {&loop}, log);
  serving.observe(server);
  TRY(listen(server, flags.listen_address, rpc::Serves::kBoth, tls));
  log.info("listening for gRPC proxy client requests", {{"address", flags.listen_address}});
  log.info("create proxy client", {{"grpcProxyAdvertiseClientURL", flags.advertised_url}});
  const rpc::ServiceTable no_services;
  std::optional<rpc::Server> monitors;
  if (!flags.metrics_address.empty()) {
    monitors.emplace(to_clients, no_services, proxy.monitoring_handler(), std::vector{&loop}, log);
    TRY_ASSIGN(const base::Url url, base::Url::parse(flags.metrics_address));
    TRY(listen(*monitors, rpc::address_of(url), rpc::Serves::kHttpOnly,
               url.is_secure() ? tls : nullptr));
    log.info("gRPC proxy listening for metrics", {{"address", url.to_string()}});
    log.info("gRPC proxy server metrics URL serving");
  }
  log.info("started gRPC proxy", {{"address", flags.listen_address}});
  notify_init_daemon(log);
  loop.run();
  return {};
}

cli::Outcome start(const GrpcProxyFlags& flags, const std::shared_ptr<base::LogSink>& output,
                   const std::vector<std::string>& arguments) {
  TRY(check(flags));
  if (const Status valid = config::check_memory_budget(flags.memory_budget); !valid)
    return proxy_failure(describe(valid.error()));
  const auto level = flags.logs_debug ? base::LogLevel::kDebug : base::LogLevel::kInfo;
  base::Logger log(output, level, base::LogFormat::kJson, base::system_clock());
  const Status ended = run(flags, arguments, log);
  return ended ? cli::Outcome() : proxy_failure(describe(ended.error()));
}

std::vector<cli::Flag> general_flags(GrpcProxyFlags& flags) {
  return {
      {.name = "listen-addr",
       .value = &flags.listen_address,
       .help = "Address on which the proxy serves clients."},
      {.name = "memory-budget",
       .value = base::ByteSize{&flags.memory_budget},
       .help = "How much memory the proxy may use, such as 512Mi. 0: three quarters of the "
               "container's limit or of the machine's memory."},
      {.name = "metrics-addr",
       .value = &flags.metrics_address,
       .help = "URL of another port for /metrics."},
      {.name = "advertise-client-url",
       .value = &flags.advertised_url,
       .help = "Address under which the proxy registers itself. Clients must reach it."},
      {.name = "resolver-prefix",
       .value = &flags.resolver_prefix,
       .help =
           "Key prefix under which proxies register themselves. Must be the same for all proxies."},
      {.name = "resolver-ttl",
       .value = &flags.resolver_ttl,
       .help = "Seconds until a dead proxy's registration expires."},
      {.name = "namespace",
       .value = &flags.key_prefix,
       .help =
           "Prefix that is added to each key in requests, and removed from each key in responses."},
      {.name = "data-dir",
       .value = &flags.data_folder,
       .help = "Directory for generated certificates."},
      {.name = "debug", .value = &flags.logs_debug, .help = "Log at level debug, too."},
      {.name = "enable-pprof",
       .value = &flags.has_profiles,
       .help = "Serve CPU and heap profiles under /debug/pprof/, without a login."},
      {.name = "experimental-serializable-ordering",
       .value = &flags.orders_reads,
       .help = "Never answer a serializable read with an older revision than the previous read."},
      {.name = "experimental-leasing-prefix",
       .value = &flags.leasing_prefix,
       .help = "Not supported: the proxy refuses to start with it."},
      {.name = "experimental-enable-grpc-logging",
       .value = &flags.logs_requests,
       .help = "Accepted for compatibility, has no effect"}};
}

std::vector<cli::Flag> cluster_flags(GrpcProxyFlags& flags) {
  return {{.name = "endpoints",
           .value = &flags.endpoints,
           .help = "Addresses of the members, separated by commas."},
          {.name = "endpoints-auto-sync-interval",
           .value = &flags.sync_interval,
           .help = "How often to ask the cluster for its members. 0: never."},
          {.name = "discovery-srv",
           .value = &flags.discovery.domain,
           .help = "Domain whose SRV records name the members."},
          {.name = "discovery-srv-name",
           .value = &flags.discovery.service_suffix,
           .help = "Suffix of the service in these SRV records."},
          {.name = "insecure-discovery",
           .value = &flags.discovery.accepts_insecure,
           .help = "Also use members without TLS that SRV records name."},
          {.name = "cert", .value = &flags.tls.cert, .help = "Certificate to show to the members."},
          {.name = "key", .value = &flags.tls.key, .help = "Key of that certificate."},
          {.name = "cacert",
           .value = &flags.tls.ca,
           .help = "CA bundle that verifies the certificates of members."},
          {.name = "insecure-skip-tls-verify",
           .value = &flags.tls.skips_verification,
           .help = "Trust any certificate of a member. Only for tests: anybody could answer."},
          {.name = "dial-keepalive-time",
           .value = &flags.ping_after,
           .help = "Idle time after which a connection to a member is pinged. 0: never."},
          {.name = "dial-keepalive-timeout",
           .value = &flags.ping_timeout,
           .help = "How long a member may take to answer such a ping."},
          {.name = "permit-without-stream",
           .value = &flags.pings_without_calls,
           .help = "Accepted for compatibility, has no effect"},
          {.name = "max-send-bytes",
           .value = &flags.max_request_bytes,
           .help = "Size of the largest request to a member, in bytes. 0: the member's limit, up "
                   "to 64 MiB."},
          {.name = "max-recv-bytes",
           .value = &flags.max_answer_bytes,
           .help = "Size of the largest answer of a member, in bytes."}};
}

std::vector<cli::Flag> client_flags(GrpcProxyFlags& flags) {
  return {
      {.name = "cert-file",
       .value = &flags.listen_tls.cert_file,
       .help = "Certificate to show to clients."},
      {.name = "key-file", .value = &flags.listen_tls.key_file, .help = "Key of that certificate."},
      {.name = "trusted-ca-file",
       .value = &flags.listen_tls.trusted_ca_file,
       .help = "CA bundle that verifies the certificates of clients, which are then required."},
      {.name = "client-crl-file",
       .value = &flags.listen_tls.crl_file,
       .help = "List of revoked certificates of clients."},
      {.name = "auto-tls",
       .value = &flags.auto_tls,
       .help = "Serve clients with a certificate that the proxy makes."},
      {.name = "self-signed-cert-validity",
       .value = &flags.years,
       .help = "Years for which that certificate is valid."},
      {.name = "listen-cipher-suites",
       .value = &flags.security.cipher_suites,
       .help = "Cipher suites for clients, separated by commas. Empty: the default ones."},
      {.name = "tls-min-version",
       .value = &flags.security.tls_min_version,
       .help = "Oldest TLS version for clients: TLS1.2 or TLS1.3."},
      {.name = "tls-max-version",
       .value = &flags.security.tls_max_version,
       .help = "Newest TLS version for clients: TLS1.2 or TLS1.3. Empty: TLS1.3."},
      {.name = "max-concurrent-streams",
       .value = &flags.max_streams,
       .help = "Maximum number of concurrent calls on one client connection."},
      {.name = "grpc-keepalive-min-time",
       .value = &flags.client_min_time,
       .help = "Minimum interval between a client's pings. A client that pings more often is "
               "disconnected."},
      {.name = "grpc-keepalive-interval",
       .value = &flags.client_ping_after,
       .help = "Idle time after which a client is pinged. 0: never."},
      {.name = "grpc-keepalive-timeout",
       .value = &flags.client_ping_timeout,
       .help = "How long a client may take to answer such a ping."}};
}

}  // namespace

cli::Command grpc_proxy_command(const std::shared_ptr<base::LogSink>& output,
                                const std::vector<std::string>& arguments) {
  const auto flags = std::make_shared<GrpcProxyFlags>();
  flags->security.tls_min_version = "TLS1.2";
  cli::Command command{
      .use = "start", .summary = "start the grpc proxy", .flags = general_flags(*flags)};
  for (const auto& more : {cluster_flags(*flags), client_flags(*flags)}) {
    command.flags.insert(command.flags.end(), more.begin(), more.end());
  }
  command.run = [flags, output, arguments](const cli::Arguments&) {
    return start(*flags, output, arguments);
  };
  return {.use = "grpc-proxy <subcommand>",
          .summary = "grpc-proxy related command",
          .commands = {std::move(command)}};
}

}  // namespace etcd::server
