#include "api/client_kind.h"

#include <string_view>
#include <utility>

namespace etcd::api {

// Our own client sends Go's version field, too. An application may put its name before the
// library's in the user agent.
ClientKind kind_of_client(const rpc::Metadata& metadata) {
  const std::string_view agent = metadata.find("user-agent").value_or("");
  if (agent == "etcdpp")
    return metadata.find("etcdpp-retries") == "unsent" ? ClientKind::kOwn : ClientKind::kOwnUpTo12;
  if (agent.find("grpc-go/") != std::string_view::npos)
    return metadata.find("client-api-version") ? ClientKind::kGo : ClientKind::kOther;
  return agent.find("grpc-java") != std::string_view::npos ? ClientKind::kJava : ClientKind::kOther;
}

rpc::GrpcStatus status_that_moves(ClientKind kind, std::string reason) {
  if (kind == ClientKind::kGo) reason = "there is no connection available";
  return {.code = rpc::GrpcCode::kUnavailable,
          .message = std::move(reason),
          .refuses_stream = kind == ClientKind::kOwnUpTo12 || kind == ClientKind::kJava};
}

}  // namespace etcd::api
