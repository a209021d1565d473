#include "proxy/relay.h"

#include <sys/epoll.h>

#include <utility>

namespace etcd::proxy {

namespace {

constexpr int kMaxReadsPerPass = 4;
using Outcome = rpc::Channel::Outcome;

}  // namespace

Relay::Relay(rpc::Loop& loop, std::unique_ptr<rpc::Channel> one,
             std::unique_ptr<rpc::Channel> other, std::span<char> scratch,
             std::function<void()> on_end)
    : loop_(loop),
      sides_{{std::move(one)}, {std::move(other)}},
      scratch_(scratch),
      on_end_(std::move(on_end)) {
  for (Side& side : sides_) watch(side);
}

Relay::~Relay() {
  for (const Side& side : sides_) {
    if (side.interest != 0) loop_.unwatch(side.channel->fd());
  }
}

void Relay::on_ready(Side& side, std::uint32_t events) {
  bool is_intact = true;
  if ((events & EPOLLOUT) != 0) is_intact = write(side, std::exchange(side.unsent, {}));
  if (is_intact && (events & ~EPOLLOUT) != 0) is_intact = copy_from(side);
  if (is_intact && !is_finished()) {
    for (Side& each : sides_) watch(each);
    return;
  }
  const std::function<void()> end = std::move(on_end_);
  end();
}

// Returns false if a connection is broken.
bool Relay::copy_from(Side& from) {
  Side& to = opposite(from);
  for (int i = 0; i < kMaxReadsPerPass && to.unsent.empty() && !from.input_ended; ++i) {
    const rpc::Channel::Transfer read = from.channel->read(scratch_);
    if (read.outcome == Outcome::kWouldBlock) return true;
    from.input_ended = read.outcome == Outcome::kEnded;
    if (!write(to, {scratch_.data(), read.bytes})) return false;
  }
  return true;
}

// Buffers the bytes that the socket does not accept yet. A half-close follows the last byte.
bool Relay::write(Side& to, std::string_view bytes) {
  while (!bytes.empty()) {
    const iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
    const rpc::Channel::Transfer written = to.channel->write({&piece, 1});
    if (written.outcome == Outcome::kEnded) return false;
    if (written.outcome == Outcome::kWouldBlock) {
      to.unsent = bytes;
      return true;
    }
    bytes.remove_prefix(written.bytes);
  }
  if (opposite(to).input_ended && !std::exchange(to.output_ended, true)) to.channel->end_output();
  return true;
}

// A socket that is neither read nor written is not watched, because epoll would report its hangup
// in every pass.
void Relay::watch(Side& side) {
  std::uint32_t wanted = 0;
  if (!side.unsent.empty()) wanted |= EPOLLOUT;
  if (!side.input_ended && opposite(side).unsent.empty()) wanted |= EPOLLIN;
  const std::uint32_t before = std::exchange(side.interest, wanted);
  if (before == wanted) return;
  const int fd = side.channel->fd();
  if (wanted == 0) return loop_.unwatch(fd);
  if (before != 0) return loop_.change(fd, wanted);
  loop_.watch(fd, wanted, [this, &side](std::uint32_t events) { on_ready(side, events); });
}

bool Relay::is_finished() const {
  return sides_[0].output_ended && sides_[1].output_ended;
}

}  // namespace etcd::proxy
