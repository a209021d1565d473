// HttpPages: everything the server answers over plain HTTP.
//
// A page names keys or clients only to a caller that could read all keys in the same way. Over
// HTTP, that takes the JSON gateway and, with users, the role root. A metrics port has no login, so
// it names nothing unless the operator trusts it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "api/auth/callers.h"
#include "api/context.h"
#include "api/metrics/series_names.h"
#include "api/pages/http_access.h"
#include "api/pages/http_health.h"
#include "api/requests/recorder.h"
#include "api/watch/watch_service.h"
#include "base/metrics.h"
#include "gateway/gateway.h"
#include "rpc/http.h"
#include "rpc/server.h"

namespace etcd::api {

enum class Pages : std::uint8_t {
  kAll,
  kMetricsAndHealth,  // what --listen-metrics-urls serve, without access control
};

class HttpPages {
 public:
  // All must outlive it; `metrics_text` is called on a loop's thread.
  HttpPages(Context& context, const Callers& callers, WatchService& watches, Recorder& recorder,
            std::function<std::string(Names)> metrics_text);

  // /debug/clients shows the clients of `server`. Call it before the loops run.
  void observe(const rpc::Server& server) { server_ = &server; }

  // On a loop's thread.
  void serve(Pages pages, rpc::HttpRequest request, rpc::HttpResponder responder);
  // See Api::read_page().
  void read(const rpc::HttpRequest& request, HttpAnswer answer);

 private:
  void answer_with_page(Pages pages, const rpc::HttpRequest& request, HttpAnswer answer);
  std::optional<rpc::HttpResponse> answer_early(Pages pages, const rpc::HttpRequest& request) const;
  rpc::HttpResponse page(Pages pages, const rpc::HttpRequest& request);
  Names names_over_http(Pages pages, const rpc::HttpRequest& request) const;
  Names names_for_user(const rpc::HttpRequest& request) const;
  rpc::HttpResponse metrics(const rpc::HttpRequest& request, Names names);
  rpc::HttpResponse debug_vars(const rpc::HttpRequest& request);

  Context& context_;
  const Callers& callers_;
  WatchService& watches_;
  Recorder& recorder_;
  const rpc::Server* server_ = nullptr;
  std::function<std::string(Names)> metrics_text_;
  HttpAccess access_;
  HttpHealth health_;
  std::optional<gateway::Gateway> gateway_;
};

// 413 for a body above what etcd takes of another member: to read a list of millions would hold up the loop, and with it the heartbeats.
std::optional<rpc::HttpResponse> refuse_large(const rpc::HttpRequest& request);
// /version; any thread.
rpc::HttpResponse version_page(node::Node& node, const rpc::HttpRequest& request);

}  // namespace etcd::api
