// PageService: the method etcdpp.Pages/Get, which gives the pages of HttpPages::read() over gRPC.
// With --listen-client-http-urls, the port that members advertise to tools speaks no HTTP.
//
// Each page decides who may read it, exactly as over HTTP. So the method does not pass the Gate.
// docs/monitoring.md#pages-over-grpc has the messages.
#pragma once

#include "api/auth/callers.h"
#include "api/auth/methods.h"
#include "api/context.h"
#include "api/http_pages.h"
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
  void follow(rpc::StreamCall call, rpc::HttpRequest request);

  Context& context_;
  const Callers& callers_;
  Recorder& recorder_;
  HttpPages& pages_;
};

}  // namespace etcd::api
