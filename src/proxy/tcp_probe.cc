#include "proxy/tcp_probe.h"

#include <chrono>
#include <utility>

#include "proxy/timing.h"

namespace etcd::proxy {

namespace {

constexpr std::chrono::seconds kCloseTimeout{5};

}  // namespace

TcpProbe::TcpProbe(rpc::Loop& loop, const RunBlocking& run_blocking, std::string address,
                   Handler handler)
    : loop_(loop),
      handler_(std::move(handler)),
      timeout_([this] { finish(fail(Errc::kTimeout, "the server does not answer")); }),
      connector_(loop, run_blocking, std::move(address),
                 [this](auto connected) { on_connected(std::move(connected)); }) {}

TcpProbe::~TcpProbe() {
  close();
}

void TcpProbe::on_connected(Result<std::unique_ptr<rpc::Channel>> connected) {
  if (!connected) return finish(fail(connected.error()));
  channel_ = std::move(*connected);
  channel_->end_output();
  loop_.watch(channel_->fd(), EPOLLIN, [this](std::uint32_t) { finish({}); });
  start_timer(loop_, timeout_, kCloseTimeout);
}

void TcpProbe::finish(const Status& outcome) {
  close();
  const Handler handler = std::move(handler_);
  handler(outcome);
}

void TcpProbe::close() {
  timeout_.cancel();
  if (channel_) loop_.unwatch(channel_->fd());
  channel_.reset();
}

}  // namespace etcd::proxy
