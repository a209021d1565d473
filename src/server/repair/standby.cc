#include "server/repair/standby.h"

#include <functional>
#include <future>
#include <utility>

#include "server/peer_side.h"

namespace etcd::server {

namespace {

constexpr std::size_t kMaxStandbyConnections = 256;

}  // namespace

rpc::HttpResponse Standby::page(const rpc::HttpRequest& request) const {
  const rpc::HttpFields text = {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}};
  if (request.path == "/metrics") return {200, text, base::Rope(metrics_.text())};
  if (request.path.starts_with("/livez")) return {200, text, base::Rope(std::string("ok\n"))};
  return rpc::plain_error(503, "this member is not part of a cluster at present");
}

Status Standby::start() {
  clock_.start();
  rpc::Options options;
  options.max_connections = kMaxStandbyConnections;
  monitors_ = std::make_unique<rpc::Server>(
      options, no_services_,
      [this](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
        std::move(responder).respond(page(request));
      },
      std::vector<rpc::Loop*>{&loop_.loop()}, logger_);
  for (const ListenPlace& place : listen_places(config_.monitoring.listen_metrics_urls)) {
    const rpc::TlsListen secure{.context = tls_.clients, .plain_too = place.is_plain};
    TRY(monitors_->listen(place.address, rpc::Serves::kHttpOnly,
                          place.is_secure ? std::make_shared<rpc::TlsListen>(secure) : nullptr));
  }
  loop_.start();
  return {};
}

Result<node::RepairOutcome> Standby::repair(const node::RepairSite& site, node::RepairNote note) {
  base::Metrics unshown;  // The peers' metrics would name an id that the member is about to lose.
  PeerSide peers(
      config_, [] {}, unshown, clock_, logger_);
  peers.use_tls(tls_);
  peers.use_proxies(rpc::ProxyChoice::from_environment());
  TRY(peers.listen({}, {}, kMaxStandbyConnections));
  node::Repairer repairer({site.files, site.start, site.options, clock_, logger_}, std::move(note),
                          peers.file_worker(), std::bind_front(&PeerSide::ask, &peers));
  std::promise<Result<node::RepairOutcome>> ended;
  repairer.begin([&](Result<node::RepairOutcome> outcome) { ended.set_value(std::move(outcome)); });
  peers.start(repairer);
  Result<node::RepairOutcome> outcome = ended.get_future().get();
  peers.stop();
  peers.close();
  return outcome;
}

}  // namespace etcd::server
