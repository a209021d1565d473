#include "server/proxy/found_endpoints.h"

#include <memory>
#include <optional>

#include "base/clock.h"
#include "base/go_text.h"
#include "base/running_clock.h"
#include "base/url.h"
#include "rpc/dial.h"
#include "rpc/options.h"

namespace etcd::server {

namespace {

using dns::ClientEndpoint;

std::vector<std::string> urls_of(const std::vector<ClientEndpoint>& endpoints) {
  std::vector<std::string> urls;
  for (const ClientEndpoint& endpoint : endpoints) urls.push_back(endpoint.url);
  return urls;
}

// Success if the server has a certificate for the domain.
Status check_certificate(const ClientEndpoint& endpoint, const std::string& domain,
                         const std::shared_ptr<tls::Context>& tls) {
  const std::string place =
      dns::join_host_port(endpoint.record.target, std::to_string(endpoint.record.port));
  TRY_ASSIGN(const auto addresses, rpc::look_up(place));
  base::RunningClock clock(base::system_clock());
  rpc::Loop loop(clock);
  std::optional<Status> reached;
  rpc::Dial dial(loop, {.servers = addresses, .tls = tls, .server_name = domain}, 5 * rpc::kSecond,
                 [&](const Result<std::unique_ptr<rpc::Channel>>& channel) {
                   reached = channel ? Status() : fail(channel.error());
                 });
  for (; !reached; clock.tick()) loop.run_once(base::RunningClock::kTick.count());
  return *reached;
}

Result<std::vector<ClientEndpoint>> only_secure(const std::vector<ClientEndpoint>& found,
                                                const SrvDiscovery& discovery, base::Logger& log) {
  tls::Settings settings;
  settings.trusted_ca_file = discovery.trusted_ca_file;
  TRY_ASSIGN(const std::shared_ptr<tls::Context> tls,
             tls::Context::open(tls::Role::kClient, settings, {}, base::system_clock(), log));
  std::vector<ClientEndpoint> secure;
  std::vector<std::string> errors;
  for (const ClientEndpoint& endpoint : found) {
    const std::string name = base::go_quote(endpoint.url);
    if (!endpoint.url.starts_with("https://")) {
      errors.push_back(name + " is insecure");
    } else if (const Status checked = check_certificate(endpoint, discovery.domain, tls);
               !checked) {
      errors.push_back(name + " failed to dial (" + describe(checked.error()) + ")");
    } else {
      secure.push_back(endpoint);
    }
  }
  const base::Logger::Fields fields = {{"srv-server", discovery.domain},
                                       {"endpoints", urls_of(secure)}};
  if (errors.empty()) {
    log.info("using validated discovered SRV endpoints", fields);
  } else {
    log.warn("failed to validate discovered endpoints",
             {fields[0], fields[1], {"error", base::join(errors, ",")}});
  }
  return secure;
}

}  // namespace

Result<std::vector<ClientEndpoint>> found_endpoints(const SrvDiscovery& discovery,
                                                    const dns::NameService& names,
                                                    base::Logger& log) {
  if (discovery.domain.empty()) return {};
  TRY_ASSIGN(std::vector<ClientEndpoint> found,
             dns::client_endpoints(discovery.domain, discovery.service_suffix, names));
  const base::Logger::Fields fields = {{"srv-server", discovery.domain},
                                       {"endpoints", urls_of(found)}};
  log.info("discovered cluster from SRV", fields);
  if (discovery.accepts_insecure) return found;
  log.info("validating discovered SRV endpoints", fields);
  return only_secure(found, discovery, log);
}

}  // namespace etcd::server
