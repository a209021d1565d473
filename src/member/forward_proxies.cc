#include "member/forward_proxies.h"

#include <string>
#include <utility>
#include <vector>

#include "peer/network.h"

namespace etcd::member {

namespace {

std::vector<base::Url> urls_of_other_members(const Config& config) {
  std::vector<base::Url> urls;
  for (const std::string_view member : base::split(config.cluster.initial_cluster, ',')) {
    auto url = base::Url::parse(member.substr(member.find('=') + 1));
    if (url && !member.starts_with(config.member.name + "=")) urls.push_back(std::move(*url));
  }
  return urls;
}

}  // namespace

Status check_forward_proxies(const rpc::ProxyChoice& proxies, const Config& config,
                             base::Logger& logger) {
  std::vector<std::string> proxied;
  for (const base::Url& url : urls_of_other_members(config)) {
    TRY_ASSIGN(const auto proxy, peer::proxy_for(proxies, url));
    if (proxy) proxied.push_back(url.to_string());
  }
  using Scheme = rpc::ProxyChoice::Scheme;
  for (const auto& [scheme, variable] :
       {std::pair(Scheme::kHttp, "HTTP_PROXY"), std::pair(Scheme::kHttps, "HTTPS_PROXY")}) {
    if (const std::string& warning = proxies.warning(scheme); !warning.empty())
      logger.warn("ignoring an invalid forward proxy", {{"error", warning}});
    const auto& proxy = proxies.configured(scheme);
    if (!proxy) {
      logger.warn("connections that need the forward proxy will fail",
                  {base::LogField(proxy.error())});
    } else if (*proxy) {
      logger.info("using a forward proxy, except for loopback and NO_PROXY",
                  {{"variable", variable}, {"proxy", (*proxy)->address}});
    }
  }
  if (!proxied.empty())
    logger.warn("peers are reached through a forward proxy; NO_PROXY can exempt them",
                {{"peer-urls", proxied}});
  return {};
}

}  // namespace etcd::member
