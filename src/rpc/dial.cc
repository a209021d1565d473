#include "rpc/dial.h"

#include <utility>

#include "rpc/tls_channel.h"

namespace etcd::rpc {

namespace {

Errc code_of_handshake(const tls::Session& session) {
  if (session.error_code() == Errc::kTruncated) return Errc::kUnsupported;
  return session.error_code() == Errc::kIo ? Errc::kIo : Errc::kInvalid;
}

}  // namespace

Dial::Dial(Loop& loop, Target target, std::int64_t limit_ns, Handler handler)
    : loop_(loop),
      target_(std::move(target)),
      handler_(std::move(handler)),
      timer_([this] { end(fail(Errc::kTimeout, "i/o timeout")); }) {
  // The loop's time is that of its last pass, which may be long ago.
  loop_.timers().start(timer_, loop_.clock().monotonic_ns() + limit_ns);
  const Dialing::Options options{.proxy = target_.proxy,
                                 .tunnel_to = target_.proxy ? target_.address : ""};
  dialing_.emplace(loop_, target_.servers, options,
                   [this](Result<Dialing::Reached> reached) { on_reached(std::move(reached)); });
}

Dial::~Dial() {
  if (interest_ != 0) loop_.unwatch(socket_.get());
}

void Dial::on_reached(Result<Dialing::Reached> reached) {
  if (!reached) return end(fail(reached.error()));
  socket_ = std::move(reached->socket);
  if (target_.tls == nullptr) return end(socket_channel(std::move(socket_)));
  session_ = target_.tls->connect(socket_.get(), target_.server_name);
  session_->offer_http2();
  shake_hands();
}

void Dial::shake_hands() {
  switch (session_->handshake()) {
    case tls::Session::Outcome::kDone:
      return end(tls_channel(std::move(socket_), std::move(session_)));
    case tls::Session::Outcome::kWantsInput: return watch(EPOLLIN);
    case tls::Session::Outcome::kWantsOutput: return watch(EPOLLOUT);
    case tls::Session::Outcome::kEnded:
    case tls::Session::Outcome::kFailed:
      return end(fail(code_of_handshake(*session_),
                      "authentication handshake failed: " + session_->error()));
  }
}

void Dial::watch(std::uint32_t interest) {
  const std::uint32_t before = std::exchange(interest_, interest);
  if (before == 0) {
    loop_.watch(socket_.get(), interest, [this](std::uint32_t) { shake_hands(); });
  } else if (before != interest) {
    loop_.change(socket_.get(), interest);
  }
}

// The socket may be a channel's by now: it is the same descriptor.
void Dial::end(Result<std::unique_ptr<Channel>> outcome) {
  timer_.cancel();
  dialing_.reset();
  if (std::exchange(interest_, 0) != 0) loop_.unwatch(outcome ? (*outcome)->fd() : socket_.get());
  Handler handler = std::move(handler_);
  handler(std::move(outcome));
}

}  // namespace etcd::rpc
