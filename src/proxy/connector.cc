#include "proxy/connector.h"

#include <utility>

#include "rpc/options.h"

namespace etcd::proxy {

namespace {

constexpr std::int64_t kDialTimeoutNs = 5 * rpc::kSecond;

}  // namespace

Connector::Connector(rpc::Loop& loop, const RunBlocking& run_blocking, std::string address,
                     Handler handler)
    : loop_(loop), address_(std::move(address)), handler_(std::move(handler)) {
  if (const auto numeric = rpc::numeric_address(address_)) {
    dial(std::vector{*numeric});
  } else {
    resolve(run_blocking);
  }
}

void Connector::resolve(const RunBlocking& run_blocking) {
  run_blocking([this, &loop = loop_, alive = is_alive_, address = address_] {
    auto found = rpc::look_up(address);
    loop.post([this, alive, found = std::move(found)]() mutable {
      if (*alive) dial(std::move(found));
    });
  });
}

void Connector::dial(Result<std::vector<rpc::SocketAddress>> addresses) {
  if (!addresses) return finish(fail(addresses.error()));
  dial_.emplace(loop_, rpc::Dial::Target{std::move(*addresses)}, kDialTimeoutNs,
                [this](Result<std::unique_ptr<rpc::Channel>> connected) {
                  if (!connected) connected.error().detail.insert(0, "dial tcp " + address_ + ": ");
                  finish(std::move(connected));
                });
}

void Connector::finish(Result<std::unique_ptr<rpc::Channel>> outcome) {
  const Handler handler = std::move(handler_);
  handler(std::move(outcome));
}

}  // namespace etcd::proxy
