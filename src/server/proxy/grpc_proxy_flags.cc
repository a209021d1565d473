#include "server/proxy/grpc_proxy_flags.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "member/room_options.h"

namespace etcd::server {

namespace {

// Without --max-send-bytes the member decides, but the proxy's memory needs some bound.
std::size_t max_request_bytes(const GrpcProxyFlags& flags) {
  constexpr std::size_t kDefault = std::size_t{64} * 1024 * 1024;
  return flags.max_request_bytes > 0 ? static_cast<std::size_t>(flags.max_request_bytes) : kDefault;
}

}  // namespace

client::Options client_options(const GrpcProxyFlags& flags, std::vector<std::string> endpoints) {
  client::Options options;
  options.endpoints = std::move(endpoints);
  options.tls = flags.tls;
  options.keepalive_time = flags.ping_after;
  if (flags.ping_timeout.count() > 0) options.keepalive_timeout = flags.ping_timeout;
  options.max_request_bytes = max_request_bytes(flags);
  if (flags.max_answer_bytes > 0)
    options.max_answer_bytes = static_cast<std::size_t>(flags.max_answer_bytes);
  return options;
}

rpc::Options server_options(const GrpcProxyFlags& flags) {
  rpc::Options options;
  options.max_receive_message_bytes =
      std::max(options.max_receive_message_bytes, max_request_bytes(flags));
  options.overload_message = api::text_of(Error{Errc::kTooManyRequests});
  if (flags.max_streams != 0) {
    options.max_concurrent_streams = static_cast<std::uint32_t>(
        std::min<std::uint64_t>(flags.max_streams, rpc::kUnlimitedStreams));
  }
  options.keepalive_enforcement.min_time_ns = flags.client_min_time.count();
  options.keepalive_pings =
      member::keepalive_pings(flags.client_ping_after, flags.client_ping_timeout);
  return options;
}

}  // namespace etcd::server
