// The ports of a Member: for clients, for the other members and for monitors.
#include <chrono>
#include <utility>

#include "api/errors.h"
#include "api/requests/call_spans.h"
#include "member/lifecycle/wanted_members.h"
#include "member/member.h"
#include "member/repair_pages.h"
#include "member/room_options.h"
#include "member/witness_side.h"

namespace etcd::member {

namespace {

// It covers a usual restart, during which a load balancer's request should not fail.
constexpr std::chrono::seconds kHoldClients{3};

std::string_view name_of(rpc::Serves serves) {
  switch (serves) {
    case rpc::Serves::kBoth: return "grpc+http";
    case rpc::Serves::kGrpcOnly: return "grpc";
    case rpc::Serves::kHttpOnly: return "http";
  }
  return "";
}

}  // namespace

// Binds the ports; serve_clients() follows once the member has published itself.
Status Member::listen_for_clients() {
  rpc::HttpHandler pages = api_->http_handler();
  if (config_.extensions.console != "off")
    pages = console_.emplace(config_, *api_, io_loops_).before(std::move(pages));
  auto once_ready = [this, pages = std::move(pages)](rpc::HttpRequest request,
                                                     rpc::HttpResponder responder) {
    if (is_serving_) return pages(std::move(request), std::move(responder));
    std::move(responder).respond(rpc::plain_error(
        503,
        "this member is starting: it is waiting for a majority of its cluster, or catching up"));
  };
  clients_ = std::make_unique<rpc::Server>(client_options(), services_, std::move(once_ready),
                                           io_loops_, logger_, handshake_loops_);
  api_->observe(*clients_);
  const Urls& http_urls = config_.member.listen_client_http_urls;
  TRY(bind(config_.member.listen_client_urls,
           http_urls.empty() ? rpc::Serves::kBoth : rpc::Serves::kGrpcOnly));
  return bind(http_urls, rpc::Serves::kHttpOnly);
}

Status Member::listen_for_members() {
  if (config_.is_set("initial-advertise-peer-urls")) {
    for (const Url& url : config_.cluster.initial_advertise_peer_urls) {
      metrics_
          .gauge("etcdpp_configured_peer_url", "1 for each URL of --initial-advertise-peer-urls.",
                 {{"url", url.to_string()}})
          .set(1);
    }
  }
  rpc::HttpHandler pages = api_->peer_handler(peer_side_.loop());
  pages = with_repair_pages(*node_, stopping_, std::move(pages));
  pages = with_witness_page(*managed_, std::move(pages));
  pages = with_wanted_page(config_, files_, std::move(pages));
  if (archive_) pages = archive_->with_page(std::move(pages));
  return peer_side_.listen(std::move(pages), handshake_loops_, max_connections_.members);
}

Status Member::listen_for_monitors() {
  const Urls& urls = config_.monitoring.listen_metrics_urls;
  if (urls.empty()) return {};
  rpc::Options options = rpc_options(config_);
  options.use_budget(process_.memory);
  options.max_connections = max_connections_.monitors;
  options.http_idle_timeout_ns = 5 * rpc::kMinute;  // Forgotten connections must not fill the port.
  monitors_ = std::make_unique<rpc::Server>(options, no_services_, api_->http_handler(true),
                                            io_loops_, logger_, handshake_loops_);
  const auto names = config_.security.client.skip_client_san_verification ? nullptr : name_checks_;
  for (const ListenPlace& place : listen_places(urls)) {
    TRY(monitors_->listen(place.address, rpc::Serves::kHttpOnly, secured(place, names)));
  }
  for (const Url& url : urls) logger_.info("serving metrics", {{"address", url.to_string()}});
  return {};
}

rpc::Options Member::client_options() {
  rpc::Options options = rpc_options(config_);
  options.use_budget(process_.memory);
  options.overload_message = api::text_of(Error{Errc::kTooManyRequests});
  options.turn = std::chrono::milliseconds(1);
  options.hold_before_serving = kHoldClients;
  options.max_connections = max_connections_.clients;
  if (traces_)
    options.on_call_end =
        std::bind_front(api::trace_call, std::ref(traces_->tracer()), std::ref(clock_));
  if (options.max_connections == 0) {
    logger_.fatal("file descriptor limit of etcd process is too low; please set higher",
                  {{"limit", descriptor_limit_}, {"recommended-limit", kReservedDescriptors}});
  }
  return options;
}

Status Member::bind(const Urls& urls, rpc::Serves serves) {
  for (const ListenPlace& place : listen_places(urls)) {
    TRY_ASSIGN(std::string address, clients_->bind(place.address, serves, secured(place)));
    client_ports_.push_back({place, serves, std::move(address)});
  }
  return {};
}

std::shared_ptr<const rpc::TlsListen> Member::secured(
    const ListenPlace& place, std::shared_ptr<rpc::NameChecks> names) const {
  if (!place.is_secure) return nullptr;
  return std::make_shared<const rpc::TlsListen>(rpc::TlsListen{
      .context = tls_.clients, .plain_too = place.is_plain, .names = std::move(names)});
}

// On the first loop's thread, once the member has published itself.
void Member::serve_clients() {
  is_serving_ = true;
  clients_->serve();
  for (const ClientPort& port : client_ports_) {
    const base::Logger::Fields fields = {{"traffic", name_of(port.serves)},
                                         {"address", port.address}};
    logger_.info("ready to serve client requests");
    if (port.place.is_plain)
      logger_.info("serving client traffic insecurely; this is strongly discouraged!", fields);
    if (port.place.is_secure) logger_.info("serving client traffic securely", fields);
    const bool has_gateway =
        port.serves != rpc::Serves::kGrpcOnly && config_.member.enable_grpc_gateway;
    if (console_ && has_gateway && port.place.is_plain && port.address.starts_with("127."))
      logger_.info("serving the console", {{"url", "http://" + port.address + "/console/"}});
  }
  process_.on_ready();
}

}  // namespace etcd::member
