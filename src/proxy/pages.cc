#include "proxy/pages.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "base/url.h"
#include "client/encoding.h"
#include "proxy/watch_message.h"
#include "rpc/options.h"

namespace etcd::proxy {

namespace {

constexpr std::chrono::seconds kReadCheckTimeout{1};
constexpr std::chrono::seconds kWatchCheckTimeout{3};
constexpr std::size_t kMaxMetricsBytes = std::size_t{32} << 20;

rpc::HttpResponse metrics_page(std::string text) {
  return {.status = 200,
          .headers = {{"Content-Type", "text/plain; version=0.0.4"}},
          .body = base::Rope(std::move(text))};
}

// The member names prefixes and clients because the proxy could read all keys. The proxy's callers
// may have no certificate, or be confined to a namespace.
std::string without_named_families(std::string_view text) {
  std::string kept;
  kept.reserve(text.size());
  while (!text.empty()) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    constexpr std::string_view kHelp = "# HELP ";
    const bool is_head = line.starts_with(kHelp) || line.starts_with("# TYPE ");
    const std::string_view name = is_head ? line.substr(kHelp.size()) : line;
    if (!name.starts_with("etcdpp_prefix_") && !name.starts_with("etcdpp_client_")) kept += line;
  }
  return kept;
}

rpc::HttpResponse health_page(const std::string& fault) {
  const std::string json = std::string(R"({"health":")") + (fault.empty() ? "true" : "false") +
                           R"(","reason":)" + base::json_string(fault) + "}";
  if (!fault.empty()) return rpc::plain_error(503, json);
  return {.status = 200,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
          .body = base::Rope(json)};
}

// The proxy has no login. But a member checks permissions after it has confirmed a linearizable
// read with a quorum, so such a rejection proves as much as a result.
bool is_auth_rejection(const rpc::GrpcStatus& status) {
  return status.code == rpc::GrpcCode::kPermissionDenied ||
         status.message == "etcdserver: user name is empty";
}

}  // namespace

Pages::Pages(Upstream& upstream, Options options, base::Logger& log)
    : upstream_(upstream), options_(std::move(options)), log_(log) {}

void Pages::serve(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (options_.pprof && request.path.starts_with("/debug/pprof"))
    return options_.pprof(request, std::move(responder));
  serve_monitoring(request, std::move(responder));
}

void Pages::serve_monitoring(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  if (request.path == "/metrics") return fetch_metrics(std::move(responder));
  if (request.path == "/proxy/metrics")
    return std::move(responder).respond(metrics_page(options_.own_metrics()));
  if (request.path != "/health" && request.path != "/proxy/health")
    return std::move(responder).respond(rpc::not_found());
  if (request.method != "GET") return std::move(responder).respond(rpc::method_not_allowed("GET"));
  const OnChecked answer = health_responder(std::move(responder));
  if (request.path == "/health") return check_read(answer);
  if (!options_.is_advertised) return answer("no connection to proxy");
  check_read([this, answer](const std::string& fault) {
    if (!fault.empty()) return answer(fault);
    check_watch(answer);
  });
}

Pages::OnChecked Pages::health_responder(rpc::HttpResponder responder) {
  const auto shared = std::make_shared<rpc::HttpResponder>(std::move(responder));
  return [this, shared](const std::string& fault) {
    if (!fault.empty()) log_.warn("/health error", {{"output", fault}, {"status-code", 503}});
    std::move(*shared).respond(health_page(fault));
  };
}

void Pages::check_read(OnChecked on_checked) {
  client::RangeRequest request;
  request.key = "a";
  upstream_.ask<client::RangeResponse>(
      client::RangeRequest::kMethod, request, kReadCheckTimeout,
      [on_checked = std::move(on_checked)](const auto& response) {
        const bool is_healthy = response || is_auth_rejection(response.error());
        on_checked(is_healthy ? "" : "GET ERROR:" + response.error().message);
      });
}

// Any response passes, since a member with authentication refuses the watch.
void Pages::check_watch(const OnChecked& on_checked) {
  client::WatchRequest request;
  request.create_request.emplace().key = "a";
  const auto check = watch_checks_.emplace(watch_checks_.end());
  const auto conclude = [this, check, on_checked](const std::string& fault) {
    watch_checks_.erase(check);
    on_checked(fault);
  };
  *check = std::make_unique<UpstreamCall>(
      upstream_.members(),
      UpstreamCall::Request{.method = kWatchMethod,
                            .message = client::encode(request),
                            .deadline = now(upstream_.loop()) + kWatchCheckTimeout,
                            .is_bidirectional = true},
      UpstreamCall::Events{.on_message = [conclude](const base::SharedBytes&) { conclude(""); },
                           .on_end = [conclude](const auto&) { conclude("WATCH TIMEOUT"); }});
}

void Pages::fetch_metrics(rpc::HttpResponder responder) {
  const client::Endpoint& member = upstream_.members().current()->endpoint();
  const auto fetch = fetches_.insert(fetches_.end(), Fetch{std::move(responder), member});
  options_.run_blocking([this, &loop = upstream_.loop(), fetch, address = member.next_hop()] {
    loop.post([this, fetch, addresses = rpc::look_up(address)] {
      if (!addresses) return finish(fetch, fail(addresses.error()));
      send(fetch, *addresses);
    });
  });
}

void Pages::send(FetchPosition fetch, const std::vector<rpc::SocketAddress>& addresses) {
  rpc::ClientRequest request{.target = "/metrics",
                             .host = fetch->member.address,
                             .tls = options_.tls,
                             .proxy = fetch->member.proxy};
  auto events = rpc::fetch(fetch->page, kMaxMetricsBytes,
                           [this, fetch](const Status& outcome) { finish(fetch, outcome); });
  fetch->call = std::make_unique<rpc::HttpClientCall>(
      upstream_.loop(), addresses, std::move(request),
      rpc::ClientLimits{.total_ns = 10 * rpc::kSecond}, std::move(events));
}

void Pages::finish(FetchPosition fetch, const Status& outcome) {
  std::move(fetch->responder)
      .respond(outcome && fetch->page.status == 200
                   ? metrics_page(without_named_families(fetch->page.body))
                   : rpc::plain_error(500, "Internal server error"));
  fetches_.erase(fetch);
}

}  // namespace etcd::proxy
