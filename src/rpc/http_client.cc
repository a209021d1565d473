#include "rpc/http_client.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>

#include "base/url.h"
#include "rpc/http_text.h"
#include "rpc/tcp_options.h"
#include "rpc/tls_channel.h"

namespace etcd::rpc {

namespace {

constexpr std::size_t kMaxHeadBytes = 64 * 1024;
constexpr std::size_t kAnswerReadBytes = 64 * 1024;
constexpr int kAnswerReadsAtOnce = 4;
constexpr std::size_t kRequestPiecesAtOnce = 64;
constexpr std::size_t kHighWaterBytes = 1024 * 1024;
constexpr std::size_t kLowWaterBytes = 256 * 1024;
constexpr std::int64_t kLookNs = 5 * kSecond;  // between two looks whether a host to which a body is streamed is still there

}  // namespace

HttpClientCall::HttpClientCall(Loop& loop, std::vector<SocketAddress> servers, ClientRequest request, const ClientLimits& limits,
                               ClientEvents events)
    : loop_(loop),
      limits_(limits),
      events_(std::move(events)),
      timer_([this] { check_time(); }),
      streams_body_(request.streams_body),
      begun_ns_(loop.now_ns()),
      heard_ns_(begun_ns_),
      parser_(kMaxHeadBytes) {
  connect(std::move(servers), request);
  queue_head(std::move(request));
}

HttpClientCall::~HttpClientCall() {
  *alive_ = false;
  if (channel_) loop_.unwatch(channel_->fd());
}

void HttpClientCall::connect(std::vector<SocketAddress> servers, ClientRequest& request) {
  loop_.timers().start(timer_, begun_ns_ + limits_.connect_ns);
  if (request.connection != nullptr) return use(std::move(request.connection));
  // The limit also ends a connection whose other side reads nothing for so long, as one may that writes a large body to a slow disk: see check_time().
  Dialing::Options options{.from = request.from,
                           .unacknowledged_ns = request.streams_body ? 0 : kPeerUnacknowledgedNs,
                           .proxy = request.proxy};
  if (request.proxy && (request.tls || request.wants_tunnel)) {
    options.tunnel_to = request.host;
    if (!base::split_host_port(request.host)) options.tunnel_to += request.tls ? ":443" : ":80";
  }
  dialing_ = std::make_unique<Dialing>(loop_, std::move(servers), options,
                                       [this, host = request.host, tls = request.tls](Result<Dialing::Reached> reached) {
                                         reached ? on_reached(std::move(*reached), host, tls) : end(fail(reached.error()));
                                       });
}

void HttpClientCall::on_reached(Dialing::Reached reached, const std::string& host, const std::shared_ptr<tls::Context>& tls) {
  server_ = reached.server;
  dialing_.reset();
  if (tls == nullptr) return use(socket_channel(std::move(reached.socket)));
  const auto place = base::split_host_port(host);
  tls_ = tls;
  server_name_ = place ? place->host : host;
  auto session = tls->connect(reached.socket.get(), server_name_);
  session_ = session.get();
  use(tls_channel(std::move(reached.socket), std::move(session)));
}

void HttpClientCall::use(std::unique_ptr<Channel> channel) {
  channel_ = std::move(channel);
  interest_ = EPOLLOUT;
  loop_.watch(channel_->fd(), interest_, [this](std::uint32_t ready) { on_ready(ready); });
}

void HttpClientCall::queue_head(ClientRequest request) {
  if (request.proxy && !request.tls && !request.wants_tunnel) {
    request.target.insert(0, "http://" + request.host);
    if (!request.proxy->authorization.empty())
      request.fields.emplace_back("Proxy-Authorization", request.proxy->authorization);
  }
  std::string head = request.method + " " + request.target + " HTTP/1.1\r\nHost: " + request.host + "\r\n";
  for (const auto& [name, value] : request.fields) head.append(name).append(": ").append(value).append("\r\n");
  if (!events_.on_idle) head.append("Connection: close\r\n");
  if (streams_body_) {
    head.append("Transfer-Encoding: chunked\r\n");
  } else if (request.method != "GET" || !request.body.empty()) {
    head.append("Content-Length: ").append(std::to_string(request.body.size())).append("\r\n");
  }
  queue_.push({}, base::Rope(head.append("\r\n")));
  if (streams_body_ && !request.body.empty()) {
    write(std::move(request.body));
  } else if (!request.body.empty()) {
    queue_.push({}, std::move(request.body));
  }
}

bool HttpClientCall::write(base::Rope bytes) {
  if (bytes.empty()) return true;
  base::Rope chunk(chunk_head(bytes.size()));
  chunk.append(std::move(bytes));
  chunk.append(std::string_view("\r\n"));
  queue_.push({}, std::move(chunk));
  if (connected_) write_out();
  wants_writable_ = queue_.size() > kHighWaterBytes;
  return !wants_writable_;
}

void HttpClientCall::end_body() {
  queue_.push({}, base::Rope(std::string("0\r\n\r\n")));
  if (connected_) write_out();
}

std::size_t HttpClientCall::unacknowledged_bytes() const {
  int in_socket = 0;
  if (channel_) (void)::ioctl(channel_->fd(), SIOCOUTQ, &in_socket);
  return queue_.size() + batch_.size() + static_cast<std::size_t>(in_socket);
}

void HttpClientCall::on_ready(std::uint32_t events) {
  if (!connected_) {
    if (!finish_connecting()) return;
    events |= EPOLLOUT;
  }
  const auto alive = alive_;
  if ((events & EPOLLOUT) != 0) {
    write_out();
    if (wants_writable_ && queue_.size() <= kLowWaterBytes) {
      wants_writable_ = false;
      if (events_.on_writable) events_.on_writable();
    }
  }
  if (*alive && channel_ && (events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read_in();
}

bool HttpClientCall::finish_connecting() {
  if (reached_ns_ == 0) reached_ns_ = loop_.now_ns();
  if (session_ != nullptr && !finish_handshake()) return false;
  connected_ = true;
  ready_ns_ = heard_ns_ = loop_.now_ns();
  const auto alive = alive_;
  check_time();
  return *alive && channel_ != nullptr;
}

bool HttpClientCall::finish_handshake() {
  switch (session_->handshake()) {
    case tls::Session::Outcome::kDone:
      tls_->note_connected(*session_, server_name_);
      server_certificate_ = std::exchange(session_, nullptr)->shown();
      return true;
    case tls::Session::Outcome::kWantsInput: watch(EPOLLIN); break;
    case tls::Session::Outcome::kWantsOutput: watch(EPOLLOUT); break;
    case tls::Session::Outcome::kEnded:
    case tls::Session::Outcome::kFailed: end(fail(Errc::kIo, session_->error())); return false;
  }
  check_time();
  return false;
}

void HttpClientCall::write_out() {
  if (!channel_) return;
  std::array<iovec, kRequestPiecesAtOnce> pieces;
  while (!queue_.empty() || !batch_.empty()) {
    if (batch_.empty()) queue_.take(std::min(queue_.size(), OutputBatch::kFullBytes), batch_);
    const std::size_t count = batch_.describe(pieces);
    const auto put = channel_->write({pieces.data(), count});
    if (put.outcome == Channel::Outcome::kWouldBlock) return watch(EPOLLIN | EPOLLOUT);
    if (put.outcome == Channel::Outcome::kEnded) {
      // The server may have answered before it had read all; its answer says more than the broken connection.
      queue_.clear();
      batch_.clear();
      break;
    }
    batch_.drop(put.bytes);
  }
  batch_.clear();
  watch(EPOLLIN);
}

void HttpClientCall::read_in() {
  buffer_.resize(kAnswerReadBytes);
  const auto alive = alive_;
  for (int i = 0; i < kAnswerReadsAtOnce; ++i) {
    const auto got = channel_->read(buffer_);
    if (got.outcome == Channel::Outcome::kWouldBlock) return;
    if (got.outcome == Channel::Outcome::kEnded) {
      const bool complete = parser_.input_ended() == H1ResponseParser::State::kComplete && head_told_;
      const std::string why = channel_->error();
      return end(complete ? Status() : Status(fail(Errc::kIo, why.empty() || why == "EOF" ? "unexpected EOF" : why)));
    }
    heard_ns_ = loop_.now_ns();
    parse({buffer_.data(), got.bytes});
    if (!*alive || !channel_) return;
    if (got.bytes < buffer_.size() && !channel_->has_input()) return;
  }
  if (!channel_->has_input()) return;
  loop_.post([this, alive] {
    if (*alive && channel_) read_in();
  });
}

void HttpClientCall::parse(std::string_view bytes) {
  if (!input_.empty()) bytes = input_.append(bytes);
  std::string_view rest = bytes;
  const auto state = parser_.feed(rest);
  if (state == H1ResponseParser::State::kFailed) return end(fail(Errc::kInvalid, "malformed HTTP response"));
  if (rest.size() > kMaxHeadBytes) return end(fail(Errc::kInvalid, "HTTP response header is too large"));
  input_ = std::string(rest);
  if (state == H1ResponseParser::State::kHead) return;
  if (!tell_head() || !tell_body()) return;
  if (state == H1ResponseParser::State::kComplete) complete();
}

// False if the call is gone.
bool HttpClientCall::tell_head() {
  if (std::exchange(head_told_, true) || !events_.on_head) return true;
  const auto alive = alive_;
  events_.on_head(parser_.status(), parser_.fields());
  return *alive;
}

bool HttpClientCall::tell_body() {
  std::string body = parser_.take_body();
  if (body.empty() || !events_.on_body) return true;
  const auto alive = alive_;
  events_.on_body(std::move(body));
  return *alive;
}

// The connection is for others where nothing is under way on it any more.
void HttpClientCall::complete() {
  const bool all_sent = !streams_body_ && queue_.empty() && batch_.empty();
  const bool all_read = input_.empty() && !channel_->has_input();
  if (events_.on_idle && all_sent && all_read && parser_.keeps_alive()) {
    const auto alive = alive_;
    loop_.unwatch(channel_->fd());
    events_.on_idle(std::move(channel_));
    if (!*alive) return;
  }
  end({});
}

void HttpClientCall::check_time() {
  const std::int64_t now_ns = loop_.now_ns();
  std::int64_t next_ns = kNoDeadline;
  const auto until = [&](std::int64_t from_ns, std::int64_t limit_ns) {
    if (limit_ns != 0) next_ns = std::min(next_ns, from_ns + limit_ns);
  };
  if (!connected_ && reached_ns_ == 0) until(begun_ns_, limits_.connect_ns);
  if (!connected_ && reached_ns_ != 0) until(reached_ns_, limits_.handshake_ns);
  if (connected_ && (head_told_ || limits_.head_ns == 0)) until(heard_ns_, limits_.silence_ns);
  if (connected_ && !head_told_) until(ready_ns_, limits_.head_ns);
  until(begun_ns_, limits_.total_ns);
  if (connected_ && streams_body_) {
    if (is_unanswered(channel_->fd(), kPeerUnacknowledgedNs)) return end(fail(Errc::kTimeout, "i/o timeout"));
    until(now_ns, kLookNs);
  }
  if (next_ns <= now_ns) return end(fail(Errc::kTimeout, connected_ ? "i/o timeout" : "dial: i/o timeout"));
  if (next_ns == kNoDeadline) return timer_.cancel();
  loop_.timers().start(timer_, next_ns);
}

void HttpClientCall::end(Status outcome) {
  timer_.cancel();
  dialing_.reset();
  if (channel_) loop_.unwatch(channel_->fd());
  channel_.reset();
  auto told = std::exchange(events_.on_end, {});
  if (told) told(std::move(outcome));
}

void HttpClientCall::watch(std::uint32_t interest) {
  if (interest == std::exchange(interest_, interest)) return;
  loop_.change(channel_->fd(), interest);
}

}  // namespace etcd::rpc
