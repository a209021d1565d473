#include "server/proxy/gateway_command.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "base/process_limits.h"
#include "base/random_number.h"
#include "base/url.h"
#include "cli/output.h"
#include "dns/name_service.h"
#include "member/threads.h"
#include "member/worker_threads.h"
#include "proxy/gateway.h"
#include "rpc/port.h"
#include "server/init_notice.h"
#include "server/proxy/found_endpoints.h"
#include "server/proxy/proxy_commands.h"

namespace etcd::server {

namespace {

struct GatewayFlags {
  std::string listen_address = "127.0.0.1:23790";
  std::vector<std::string> endpoints = {"127.0.0.1:2379"};
  base::Duration retry_delay = std::chrono::minutes(1);
  SrvDiscovery discovery;
};

// etcd prints these errors to stdout.
tl::unexpected<cli::Failure> refused(const std::string& text) {
  cli::print_line(text);
  return cli::failed(cli::kExitError);
}

std::string without_scheme(const std::string& endpoint) {
  const auto url = base::Url::parse(endpoint);
  return url && !url->host.empty() ? url->host : endpoint;
}

tl::expected<std::vector<proxy::Endpoint>, cli::Failure> gateway_endpoints(
    const GatewayFlags& flags, base::Logger& log) {
  const auto found = found_endpoints(flags.discovery, dns::system_name_service(), log);
  if (!found) return proxy_failure(describe(found.error()));
  std::vector<proxy::Endpoint> endpoints;
  for (const dns::ClientEndpoint& one : *found) {
    endpoints.push_back({.address = without_scheme(one.url),
                         .priority = one.record.priority,
                         .weight = one.record.weight});
  }
  if (!endpoints.empty()) return endpoints;
  for (const std::string& endpoint : flags.endpoints) {
    endpoints.push_back({.address = without_scheme(endpoint)});
    const auto place = base::split_host_port(endpoints.back().address);
    if (!place || !rpc::check_port(place->port)) {
      return refused("error parsing endpoint " + base::go_quote(endpoints.back().address));
    }
  }
  if (endpoints.empty()) return refused("no endpoints found");
  return endpoints;
}

// A gateway that is its own server would connect to itself without end.
cli::Outcome check_addresses(const std::string& listen_address,
                             const std::vector<proxy::Endpoint>& endpoints) {
  const auto listen = base::split_host_port(listen_address);
  if (!listen) return refused("failed to validate listen address: " + listen_address);
  if (const Status port = rpc::check_port(listen->port); !port)
    return proxy_failure("listen tcp: " + port.error().detail);
  const auto own = dns::listen_addresses_of(listen_address);
  if (!own && !listen->host.empty())
    return refused("failed to resolve listen host: " + listen->host);
  for (const proxy::Endpoint& endpoint : endpoints) {
    const auto addresses = dns::addresses_of(endpoint.address);
    if (!addresses)
      return refused("failed to resolve endpoint host: " +
                     base::split_host_port(endpoint.address)->host);
    for (const std::string& address : *addresses) {
      if (!own || std::ranges::find(*own, address) == own->end()) continue;
      return refused("SRV or endpoint (" + endpoint.address + "->" + address +
                     ") should not resolve to the gateway listen addr (" + listen_address + ")");
    }
  }
  return {};
}

cli::Outcome run_gateway(const GatewayFlags& flags, base::Logger& log) {
  TRY_ASSIGN(const std::vector<proxy::Endpoint> endpoints, gateway_endpoints(flags, log));
  TRY(check_addresses(flags.listen_address, endpoints));
  auto listener = rpc::Listener::bind(flags.listen_address);
  if (!listener) return proxy_failure(describe(listener.error()));
  if (const Status listens = listener->listen(); !listens) {
    return proxy_failure(describe(listens.error()));
  }
  notify_init_daemon(log);
  member::WorkerThreads names("names", member::computing_thread_count(base::usable_cores()),
                              base::system_clock());
  names.start();
  member::ProcessClock clock;
  clock.start();
  rpc::Loop loop(clock);
  proxy::Gateway gateway(
      loop, *listener,
      {.endpoints = endpoints,
       .retry_delay = flags.retry_delay,
       .run_blocking = [&](proxy::BlockingJob job) { names.push(std::move(job)); },
       .rng = base::Rng(base::random_number())},
      log);
  loop.run();
  return {};
}

}  // namespace

cli::Command gateway_command(base::Logger& log, std::vector<std::string> process_arguments) {
  const auto flags = std::make_shared<GatewayFlags>();
  SrvDiscovery& discovery = flags->discovery;
  cli::Command start{.use = "start", .summary = "start the gateway"};
  start.flags = {
      {.name = "listen-addr",
       .value = &flags->listen_address,
       .help = "Address on which the gateway accepts connections."},
      {.name = "discovery-srv",
       .value = &discovery.domain,
       .help = "Domain whose SRV records name the members."},
      {.name = "discovery-srv-name",
       .value = &discovery.service_suffix,
       .help = "Suffix of the service in these SRV records."},
      {.name = "insecure-discovery",
       .value = &discovery.accepts_insecure,
       .help = "Also use members without TLS that SRV records name."},
      {.name = "trusted-ca-file",
       .value = &discovery.trusted_ca_file,
       .help = "CA bundle that verifies the certificates of members found in SRV records."},
      {.name = "endpoints",
       .value = &flags->endpoints,
       .help = "Addresses of the members, separated by commas."},
      {.name = "retry-delay",
       .value = &flags->retry_delay,
       .help = "How long a member that refused a connection is avoided while others work."}};
  start.run = [flags, &log, arguments = std::move(process_arguments)](const cli::Arguments&) {
    log.info("Running: ", {{"args", arguments}});
    return run_gateway(*flags, log);
  };
  return {.use = "gateway <subcommand>",
          .summary = "gateway related command",
          .commands = {std::move(start)}};
}

}  // namespace etcd::server
