#include "member/standby.h"

#include <utility>

namespace etcd::member {

namespace {

constexpr std::size_t kMaxStandbyConnections = 256;

}  // namespace

Standby::Standby(const Config& config, const TlsSide& tls, base::Metrics& metrics,
                 base::Logger& logger)
    : config_(config), tls_(tls), metrics_(metrics), logger_(logger) {
  clock_.start();
}

Standby::~Standby() {
  if (peers_) {
    peers_->stop();
    peers_->close();
  }
  name_checks_->stop();
  names_.stop();
  loop_.stop();
}

// Older manifests of kubeadm probe liveness with a serializable /health.
rpc::HttpResponse Standby::page(const rpc::HttpRequest& request) const {
  const rpc::HttpFields text = {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}};
  if (request.path == "/metrics") return {200, text, base::Rope(metrics_.text())};
  if (request.path.starts_with("/livez")) return {200, text, base::Rope(std::string("ok\n"))};
  if (request.path == "/health" && request.query_values("serializable") == Texts{"true"}) {
    return {200,
            {{"Content-Type", "application/json"}},
            base::Rope(std::string(R"({"health":"true","reason":""})"))};
  }
  return rpc::plain_error(503, "this member is not part of a cluster at present");
}

Status Standby::serve_monitors() {
  rpc::Options options;
  options.max_connections = kMaxStandbyConnections;
  monitors_ = std::make_unique<rpc::Server>(
      options, no_services_,
      [this](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
        std::move(responder).respond(page(request));
      },
      std::vector<rpc::Loop*>{&loop_.loop()}, logger_);
  const auto names = config_.security.client.skip_client_san_verification ? nullptr : name_checks_;
  for (const ListenPlace& place : listen_places(config_.monitoring.listen_metrics_urls)) {
    const rpc::TlsListen secure{
        .context = tls_.clients, .plain_too = place.is_plain, .names = names};
    TRY(monitors_->listen(place.address, rpc::Serves::kHttpOnly,
                          place.is_secure ? std::make_shared<rpc::TlsListen>(secure) : nullptr));
  }
  if (tls_.clients) names_.start();
  loop_.start();
  return {};
}

Status Standby::reach_peers(Starter& starter, bool listens) {
  PeerSide& peers = peers_.emplace(
      config_, [] {}, unshown_, clock_, logger_, &starter.worker());
  peers.use_tls(tls_);
  peers.use_proxies(rpc::ProxyChoice::from_environment());
  Status listening = listens ? peers.listen({}, {}, kMaxStandbyConnections) : Status();
  peers.start(starter);
  return listening;
}

}  // namespace etcd::member
