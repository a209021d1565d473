#include "rpc/proxy_tunnel.h"

#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "base/go_text.h"
#include "rpc/h1_response_parser.h"
#include "rpc/http.h"

namespace etcd::rpc {

namespace {

constexpr std::size_t kMaxTunnelResponseBytes = std::size_t{16} * 1024;

Status check_tunnel_response(std::string_view head) {
  H1ResponseParser parser(kMaxTunnelResponseBytes);
  const auto state = parser.feed(head);
  if (state == H1ResponseParser::State::kFailed || state == H1ResponseParser::State::kHead)
    return fail(Errc::kIo, "malformed HTTP response");
  const int status = parser.status();
  if (status / 100 == 2) return {};
  return fail(Errc::kIo, "the proxy answered " + std::to_string(status) + " " +
                             std::string(reason_phrase(status)));
}

}  // namespace

ProxyTunnel::ProxyTunnel(Loop& loop, int socket, const ForwardProxy& proxy,
                         const std::string& server, Done done)
    : loop_(loop),
      socket_(socket),
      unsent_("CONNECT " + server + " HTTP/1.1\r\nHost: " + server + "\r\n"),
      done_(std::move(done)) {
  if (!proxy.authorization.empty())
    unsent_ += "Proxy-Authorization: " + proxy.authorization + "\r\n";
  unsent_ += "\r\n";
  loop_.watch(socket_, EPOLLOUT,
              [this](std::uint32_t) { unsent_.empty() ? read_response() : send_request(); });
}

void ProxyTunnel::send_request() {
  const ssize_t sent = ::send(socket_, unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
  if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (sent < 0) return end(fail(Errc::kIo, "write: " + base::error_text(errno)));
  unsent_.erase(0, static_cast<std::size_t>(sent));
  if (unsent_.empty()) loop_.change(socket_, EPOLLIN);
}

// It reads byte by byte, because an HTTP/2 server begins to send as soon as the tunnel exists.
void ProxyTunnel::read_response() {
  while (!response_.ends_with("\n\r\n") && !response_.ends_with("\n\n")) {
    if (response_.size() == kMaxTunnelResponseBytes)
      return end(fail(Errc::kIo, "HTTP response header is too large"));
    char byte = 0;
    const ssize_t got = ::recv(socket_, &byte, 1, 0);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got < 0) return end(fail(Errc::kIo, "read: " + base::error_text(errno)));
    if (got == 0) return end(fail(Errc::kIo, "unexpected EOF"));
    response_ += byte;
  }
  end(check_tunnel_response(response_));
}

void ProxyTunnel::end(Status outcome) {
  Done done = std::move(done_);
  done(std::move(outcome));
}

}  // namespace etcd::rpc
