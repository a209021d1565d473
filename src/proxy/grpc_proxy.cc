#include "proxy/grpc_proxy.h"

#include <functional>
#include <utility>

#include "proxy/forwarded.h"

namespace etcd::proxy {

GrpcProxy::GrpcProxy(Members& members, Options options, base::Metrics& metrics, base::Logger& log)
    : upstream_(members, std::move(options.key_prefix)),
      kv_(upstream_, options.kv, metrics),
      watches_(upstream_, metrics),
      keep_alives_(upstream_),
      membership_(upstream_, std::move(options.membership), log),
      pages_(upstream_, std::move(options.pages), log),
      sync_(upstream_, options.sync_interval, log) {
  kv_.register_methods(services_);
  watches_.register_methods(services_);
  keep_alives_.register_methods(services_);
  membership_.register_methods(services_);
  register_forwarded(upstream_, kv_, services_);
}

rpc::HttpHandler GrpcProxy::http_handler() {
  return [this](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
    pages_.serve(request, std::move(responder));
  };
}

rpc::HttpHandler GrpcProxy::monitoring_handler() {
  return std::bind_front(&Pages::serve_monitoring, &pages_);
}

}  // namespace etcd::proxy
