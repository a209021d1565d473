// PageService: the method etcdpp.Pages/Get, which gives the pages that etcdctl needs over gRPC.
// With --listen-client-http-urls, the port that members advertise to tools speaks no HTTP.
//
// The operator may have hidden the HTTP port, so /metrics is a private page here. A refusal is a
// page as over HTTP, so the method does not pass the Gate.
// docs/internals/pages.md#pages-over-grpc has the messages.
#pragma once

#include <optional>

#include "api/auth/callers.h"
#include "api/calls/methods.h"
#include "api/context.h"
#include "api/pages/http_pages.h"
#include "api/requests/recorder.h"

namespace etcd::api {

class PageService {
 public:
  // All must outlive it.
  PageService(Context& context, const Callers& callers, Recorder& recorder, HttpPages& pages)
      : context_(context), callers_(callers), recorder_(recorder), pages_(pages) {}

  void register_methods(Methods& methods);

 private:
  void get(rpc::StreamCall call, const base::SharedBytes& message);
  std::optional<rpc::HttpResponse> refuse(const rpc::HttpRequest& request) const;
  void follow(rpc::StreamCall call, rpc::HttpRequest request);

  Context& context_;
  const Callers& callers_;
  Recorder& recorder_;
  HttpPages& pages_;
};

}  // namespace etcd::api
