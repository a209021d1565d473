#include "api/client_kind.h"

#include <string_view>
#include <utility>
#include <variant>

#include "rpc/service.h"

namespace etcd::api {

// Our own client sends Go's version field, too. An application may put its name before the
// library's in the user agent.
ClientKind kind_of_client(const rpc::Metadata& metadata) {
  const std::string_view agent = metadata.find("user-agent").value_or("");
  if (agent == "etcdpp") return ClientKind::kOwn;
  if (agent.find("grpc-go/") != std::string_view::npos)
    return metadata.find("client-api-version") ? ClientKind::kGo : ClientKind::kOther;
  return agent.find("grpc-java") != std::string_view::npos ? ClientKind::kJava : ClientKind::kOther;
}

// Go's client does not retry a call with a stream of responses, such as RangeStream. Only gRPC
// does.
node::Requester requester_of(const rpc::CallInfo& call) {
  const ClientKind kind = kind_of_client(call.metadata);
  if (kind == ClientKind::kOther) return node::Requester::kWaitingClient;
  const bool retries_once =
      kind == ClientKind::kJava ||
      (kind == ClientKind::kGo &&
       std::holds_alternative<rpc::ServerStreamHandler>(call.method->handler));
  return retries_once ? node::Requester::kOnceMovingClient : node::Requester::kMovingClient;
}

rpc::GrpcStatus status_that_moves(ClientKind kind, std::string reason) {
  if (kind == ClientKind::kGo) reason = "there is no connection available";
  return {.code = rpc::GrpcCode::kUnavailable,
          .message = std::move(reason),
          .refuses_stream = kind == ClientKind::kJava};
}

}  // namespace etcd::api
