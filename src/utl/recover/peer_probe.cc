#include "utl/recover/peer_probe.h"

#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/url.h"
#include "rpc/fetch.h"

namespace etcd::utl {

namespace {

constexpr int kNoStatePage = 404;
constexpr int kProbeWaitMs = 100;
constexpr std::size_t kMaxStatePageBytes = 1 << 20;

Result<std::vector<rpc::SocketAddress>> peer_addresses(const base::Url& url) {
  const std::string address = rpc::address_of(url);
  if (const auto numeric = rpc::numeric_address(address)) return std::vector{*numeric};
  return rpc::look_up(address);
}

Result<node::PeerResponse> probe_url(const std::string& text, const node::PeerRequest& request) {
  TRY_ASSIGN(const base::Url url, base::Url::parse(text));
  TRY_ASSIGN(auto addresses, peer_addresses(url));
  rpc::Loop loop(base::system_clock());
  rpc::Fetched page;
  std::optional<Status> outcome;
  const rpc::HttpClientCall call(
      loop, std::move(addresses), {.target = request.target, .host = url.host},
      {.connect_ns = request.timeout.count(), .total_ns = 2 * request.timeout.count()},
      rpc::fetch(page, kMaxStatePageBytes, [&](Status ended) { outcome = std::move(ended); }));
  while (!outcome) loop.run_once(kProbeWaitMs);
  if (!call.server()) return fail(outcome->has_value() ? Error{Errc::kRefused} : outcome->error());
  if (!*outcome || page.status != 200 || url.is_secure())
    return node::PeerResponse{.status = kNoStatePage};
  const auto cluster = cluster::parse_hex_id(page.fields.find("x-etcd-cluster-id").value_or(""));
  return node::PeerResponse{page.status, std::move(page.body), ClusterId(cluster.value_or(0))};
}

}  // namespace

std::vector<node::MemberReport> probe_members(ClusterId cluster,
                                              const std::vector<cluster::Member>& members) {
  const auto ask = [](const node::PeerRequest& request, const auto& done) {
    Result<node::PeerResponse> response = fail(Errc::kRefused);
    for (const std::string& url : request.urls) {
      if (!response) response = probe_url(url, request);
    }
    done(std::move(response));
  };
  std::vector<node::MemberReport> reports;
  node::survey(node::with_cluster_ids(ask), cluster, members,
               [&](auto all) { reports = std::move(all); });
  return reports;
}

}  // namespace etcd::utl
