// Pages: the proxy's HTTP endpoints, which show its own metrics and health and those of the
// cluster.
//
// Owner: the proxy, on its loop.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "base/log.h"
#include "proxy/connector.h"
#include "proxy/upstream.h"
#include "rpc/fetch.h"
#include "rpc/http.h"

namespace etcd::proxy {

class Pages {
 public:
  struct Options {
    std::function<std::string()> own_metrics = {};  // It returns the text of /proxy/metrics.
    std::shared_ptr<tls::Context> tls = {};         // It secures the request for /metrics.
    RunBlocking run_blocking = {};
    rpc::HttpHandler pprof = {};  // If it is set, it serves /debug/pprof/.
    bool is_advertised = true;    // As in etcd, /proxy/health fails without an advertised URL.
  };
  // The references must outlive it.
  Pages(Upstream& upstream, Options options, base::Logger& log);

  void serve(const rpc::HttpRequest& request, rpc::HttpResponder responder);
  // Serves all but the profiles.
  void serve_monitoring(const rpc::HttpRequest& request, rpc::HttpResponder responder);

 private:
  // The argument is empty if the check has passed.
  using OnChecked = std::function<void(const std::string& fault)>;
  // A request for the metrics of the current member.
  struct Fetch {
    rpc::HttpResponder responder;
    client::Endpoint member;
    rpc::Fetched page = {};
    std::unique_ptr<rpc::HttpClientCall> call = {};
  };
  using FetchPosition = std::list<Fetch>::iterator;

  OnChecked health_responder(rpc::HttpResponder responder);
  void check_read(OnChecked on_checked);
  void check_watch(const OnChecked& on_checked);
  void fetch_metrics(rpc::HttpResponder responder);
  void send(FetchPosition fetch, const std::vector<rpc::SocketAddress>& addresses);
  void finish(FetchPosition fetch, const Status& outcome);

  Upstream& upstream_;
  const Options options_;
  base::Logger& log_;
  std::list<std::unique_ptr<UpstreamCall>> watch_checks_;
  std::list<Fetch> fetches_;
};

}  // namespace etcd::proxy
