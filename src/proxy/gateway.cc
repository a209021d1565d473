#include "proxy/gateway.h"

#include <chrono>
#include <string>
#include <utility>

#include "proxy/timing.h"
#include "rpc/tcp_options.h"

namespace etcd::proxy {

namespace {

constexpr std::size_t kScratchBytes = std::size_t{64} * 1024;
constexpr std::chrono::milliseconds kAcceptBackoff{100};

}  // namespace

Gateway::Gateway(rpc::Loop& loop, rpc::Listener& listener, const Options& options,
                 base::Logger& log)
    : loop_(loop),
      listener_(listener),
      run_blocking_(options.run_blocking),
      log_(log),
      endpoints_(
          loop, options, [this](std::size_t endpoint) { disconnect(endpoint); }, log),
      scratch_(kScratchBytes),
      accept_backoff_([this] { watch_listener(); }) {
  std::vector<std::string> addresses;
  for (const Endpoint& endpoint : options.endpoints) addresses.push_back(endpoint.address);
  log_.info("ready to proxy client requests", {{"endpoints", addresses}});
  watch_listener();
}

Gateway::~Gateway() {
  if (!accept_backoff_.started()) loop_.unwatch(listener_.fd());
}

void Gateway::watch_listener() {
  loop_.watch(listener_.fd(), EPOLLIN, [this](std::uint32_t) { accept_some(); });
}

void Gateway::accept_some() {
  constexpr int kMaxAcceptsPerPass = 64;
  bool out_of_descriptors = false;
  for (int i = 0; i < kMaxAcceptsPerPass; ++i) {
    rpc::Listener::Accepted accepted = listener_.accept(out_of_descriptors);
    if (!accepted.socket.is_open()) break;
    rpc::limit_unsent(accepted.socket.get());
    connections_.push_front({rpc::socket_channel(std::move(accepted.socket))});
    connect(connections_.begin());
  }
  if (!out_of_descriptors) return;
  // New clients wait in the kernel's backlog until some connections have closed.
  loop_.unwatch(listener_.fd());
  start_timer(loop_, accept_backoff_, kAcceptBackoff);
}

void Gateway::connect(Position connection) {
  const auto endpoint = endpoints_.next(connection->tried);
  if (!endpoint) {
    connections_.erase(connection);
    return;
  }
  connection->endpoint = *endpoint;
  connection->connector =
      std::make_unique<Connector>(loop_, run_blocking_, endpoints_.address_of(*endpoint),
                                  [this, connection](Result<std::unique_ptr<rpc::Channel>> server) {
                                    if (server) return relay(connection, std::move(*server));
                                    endpoints_.note_failure(connection->endpoint, server.error());
                                    connection->tried.insert(connection->endpoint);
                                    connect(connection);
                                  });
}

void Gateway::relay(Position connection, std::unique_ptr<rpc::Channel> server) {
  connection->relay =
      std::make_unique<Relay>(loop_, std::move(connection->client), std::move(server), scratch_,
                              [this, connection] { connections_.erase(connection); });
  connection->connector.reset();
}

void Gateway::disconnect(std::size_t endpoint) {
  const std::size_t closed = connections_.remove_if([endpoint](const Connection& connection) {
    return connection.relay && connection.endpoint == endpoint;
  });
  if (closed == 0) return;
  log_.warn("closed the connections to an endpoint that does not answer",
            {{"address", endpoints_.address_of(endpoint)}, {"connections", closed}});
}

}  // namespace etcd::proxy
