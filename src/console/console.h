// Console: serves the console's page, and passes its reads on to a Host.
//
//   GET  /console/NAME               a file of web/ or a library
//   GET  /console/api/host           Host::describe()
//   GET  /console/api/doctor         Host::examine()
//   GET  /console/api/page/NAME      an HTTP page of a member
//   POST /console/api/call/KV/Range  a gRPC call. The field Grpc-Status of the answer has the code,
//                                    and the body has the response or the text of the error.
//                                    Watch/Watch is answered by replay().
//   POST /console/api/logout         Host::log_out()
//
// Owner: the program. It is immutable, so all loops share it.
#pragma once

#include <string_view>
#include <utility>

#include "console/guard.h"
#include "console/host.h"
#include "rpc/http.h"

namespace etcd::console {

class Console {
 public:
  // `host` must outlive the console.
  Console(Access access, Host& host) : access_(std::move(access)), host_(host) {}

  static bool serves(std::string_view path) {
    return path == "/console" || path.starts_with("/console/");
  }

  // Call it on the request's loop, for a path that it serves.
  void serve(const rpc::HttpRequest& request, rpc::HttpResponder responder) const;

 private:
  class Reply;

  void serve_api(std::string_view name, const rpc::HttpRequest& request,
                 const std::shared_ptr<Reply>& reply) const;

  const Access access_;
  Host& host_;
};

}  // namespace etcd::console
