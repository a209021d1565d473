#include "api/pages/debug_page.h"

#include <utility>

#include "api/errors.h"
#include "rpc/pages.h"

namespace etcd::api {

// As for a gRPC call, the token names the user. Without a token, the certificate does.
Status check_admin(const Context& context, const Callers& callers,
                   const rpc::HttpRequest& request) {
  const std::string token = request.header("authorization");
  rpc::CallInfo call;
  call.peer = request.peer;
  const auto certified = certificate_user(call, context.options);
  if (token.empty() && certified) return context.node.auth_view()->check_admin({*certified, 0});
  return callers.check_admin(token);
}

bool is_private_page(std::string_view path) {
  return path == "/debug/space" || path == "/debug/clients" || path == "/debug/watches" ||
         path == "/debug/requests";
}

std::optional<rpc::HttpResponse> refuse_private_page(const Context& context, const Callers& callers,
                                                     const rpc::HttpRequest& request) {
  if (request.method != "GET") return rpc::method_not_allowed("GET");
  if (const Status may = check_admin(context, callers, request); !may) {
    return rpc::plain_error(403, text_of(may.error()));
  }
  return std::nullopt;
}

rpc::HttpResponse only_over_grpc() {
  rpc::HttpResponse response = rpc::plain_error(
      403,
      "With --enable-grpc-gateway=false, this page is served only over gRPC. Read it with an "
      "etcdctl that is as new as the server.");
  response.headers.emplace_back(rpc::kPageOverGrpcHeader, "1");
  return response;
}

rpc::HttpResponse private_json(std::string json) {
  return {.status = 200,
          .headers = {{"Content-Type", "application/json"},
                      {"Cache-Control", "no-store"},
                      {"X-Content-Type-Options", "nosniff"}},
          .body = base::Rope(std::move(json) + '\n')};
}

}  // namespace etcd::api
