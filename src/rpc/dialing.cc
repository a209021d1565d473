#include "rpc/dialing.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/go_text.h"
#include "rpc/tcp_options.h"

namespace etcd::rpc {

namespace {

constexpr std::int64_t kHeadStartNs = 300'000'000;  // Go's FallbackDelay
constexpr std::int64_t kAgainNs = 500'000'000;      // longer than a round trip takes

Error connect_error(int error) {
  return {.code = error == ECONNREFUSED || error == ENOENT ? Errc::kRefused : Errc::kIo,
          .detail = "connect: " + base::error_text(error),
          .error_number = error};
}

}  // namespace

Dialing::Dialing(Loop& loop, std::vector<SocketAddress> servers, const Options& options, Done done)
    : loop_(loop),
      servers_(std::move(servers)),
      waiting_(servers_),
      options_(options),
      done_(std::move(done)),
      family_(waiting_.front().family()),
      timer_([this] { on_time(); }) {
  try_next(Family::kSame);
  attempts_.empty() ? loop_.timers().start(timer_, loop_.now_ns()) : wait();
}

// The loop's time is that of its last pass, which may be long ago.
void Dialing::wait() {
  const std::int64_t pause_ns = waiting_.empty() ? kAgainNs : kHeadStartNs;
  loop_.timers().start(timer_, loop_.clock().monotonic_ns() + pause_ns);
}

void Dialing::try_next(Family wanted) {
  const auto fits = [&](const SocketAddress& one) {
    return (one.family() == family_) == (wanted == Family::kSame);
  };
  while (!waiting_.empty()) {
    auto next = std::ranges::find_if(waiting_, fits);
    if (next == waiting_.end()) next = waiting_.begin();
    const SocketAddress server = *next;
    waiting_.erase(next);
    family_ = server.family();
    const Status begun = try_one(server);
    if (begun) return;
    note_failure(begun.error());
  }
}

Status Dialing::try_one(const SocketAddress& server) {
  Descriptor socket(::socket(server.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open()) return fail(Errc::kIo, "socket: " + base::error_text(errno));
  const auto& from = options_.from;
  if (from && from->family() == server.family() &&
      ::bind(socket.get(), from->get(), from->length) != 0) {
    return fail(Errc::kIo, "bind: " + base::error_text(errno));
  }
  if (server.family() != AF_UNIX) {
    set_tcp_options(socket.get());
    if (options_.unacknowledged_ns != 0)
      limit_unacknowledged(socket.get(), options_.unacknowledged_ns);
  }
  if (::connect(socket.get(), server.get(), server.length) != 0 && errno != EINPROGRESS)
    return fail(connect_error(errno));
  const int fd = socket.get();
  const Attempt attempt = attempts_.insert(attempts_.end(), {std::move(socket), server});
  loop_.watch(fd, EPOLLOUT, [this, attempt](std::uint32_t) { on_ready(attempt); });
  return {};
}

void Dialing::on_ready(Attempt attempt) {
  int error = 0;
  socklen_t length = sizeof error;
  ::getsockopt(attempt->socket.get(), SOL_SOCKET, SO_ERROR, &error, &length);
  loop_.unwatch(attempt->socket.get());
  Reached reached = std::move(*attempt);
  attempts_.erase(attempt);
  if (error == 0 && !options_.tunnel_to.empty()) return open_tunnel(std::move(reached));
  if (error == 0) return end(std::move(reached));
  note_failure(connect_error(error));
  family_ = reached.server.family();
  try_next(Family::kSame);
  if (attempts_.empty()) end(fail(*failure_));
}

void Dialing::open_tunnel(Reached proxy) {
  give_up();
  proxy_ = std::move(proxy);
  tunnel_.emplace(loop_, proxy_->socket.get(), *options_.proxy, options_.tunnel_to,
                  [this](const Status& opened) {
                    opened ? end(std::move(*proxy_)) : end(fail(opened.error()));
                  });
}

void Dialing::on_time() {
  if (attempts_.empty()) return end(fail(*failure_));
  if (waiting_.empty()) waiting_ = servers_;
  try_next(Family::kOther);
  wait();
}

void Dialing::note_failure(Error error) {
  if (!failure_) failure_ = std::move(error);
}

void Dialing::give_up() {
  timer_.cancel();
  for (const Reached& attempt : attempts_) loop_.unwatch(attempt.socket.get());
  attempts_.clear();
  tunnel_.reset();
}

void Dialing::end(Result<Reached> outcome) {
  give_up();
  if (!outcome && options_.proxy) {
    outcome.error() = {Errc::kIo,
                       "proxyconnect " + options_.proxy->address + ": " + outcome.error().detail};
  }
  auto done = std::move(done_);
  done(std::move(outcome));
}

}  // namespace etcd::rpc
