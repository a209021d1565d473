#include "rpc/h1_calls.h"

#include <algorithm>

#include "rpc/http_text.h"

namespace etcd::rpc {

namespace {

constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

// A line break in a value would begin a new field.
std::string one_line(std::string_view value) {
  std::string line(value);
  std::replace_if(
      line.begin(), line.end(), [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return line;
}

}  // namespace

H1Calls::H1Calls(Shard& shard, std::shared_ptr<const Peer> peer,
                 base::UniqueFunction<void()> on_output)
    : Protocol(shard, *peer),
      shard_(shard),
      peer_(std::move(peer)),
      on_output_(std::move(on_output)),
      waiting_since_ns_(shard.now_ns()) {}

H1Calls::~H1Calls() {
  release_body();
  if (const auto exchange = std::exchange(exchange_, nullptr)) exchange->cancel();
}

void H1Calls::receive(std::string_view bytes) {
  if (closing_ && exchange_ == nullptr) return;
  if (parser_ == nullptr && input_.empty()) waiting_since_ns_ = shard_.now_ns();
  input_.append(bytes);
  if (tunnel_) return pump_tunnel();
  if (!body_open_) return advance();
  pump_body();
  hold();
}

// Counts the requests in the memory budget. Refuses the one being read if there is no memory.
void H1Calls::hold() {
  const std::size_t body_bytes = running_bytes_ + (parser_ != nullptr ? parser_->body_bytes() : 0);
  const std::size_t bytes = input_.size() + (reserved_.bytes() == 0 ? body_bytes : 0);
  const std::size_t before = std::exchange(held_bytes_, bytes);
  const std::shared_ptr<Account>& account = turns().account();
  const bool may_grow = bytes <= std::max(before, kMaxSmallRequestBytes) ||
                        has_free_memory(*account, MemoryKind::kRequests, load_of(before));
  if (!may_grow && exchange_ == nullptr && !closing_) {
    refuse(503);
    input_.clear();
    read_ = held_bytes_ = 0;
  }
  charge_.set_roughly(account, held_bytes_);
}

void H1Calls::reserve_body() {
  const bool is_large = parser_->announced_bytes() > shard_.options().stream_window_bytes;
  if (!is_large || is_admitted_ || ticket_) return;
  if (!shard_.large_requests().must_wait(*turns().account())) return admit_body();
  ticket_ = shard_.large_requests().wait(turns().account(), [this] {
    ticket_.reset();
    admit_body();
    on_output_();
  });
}

// A handler usually makes a decoded copy of the body.
void H1Calls::admit_body() {
  is_admitted_ = true;
  admitted_ns_ = waiting_since_ns_ = shard_.now_ns();
  reserved_.set(turns().account(), 2 * parser_->announced_bytes());
}

void H1Calls::release_body() {
  if (const auto ticket = std::exchange(ticket_, std::nullopt))
    shard_.large_requests().cancel(*ticket);
  reserved_.clear();
  is_admitted_ = false;
  running_bytes_ = 0;
}

bool H1Calls::end_input() {
  input_ended_ = true;
  if (body_open_) abandon_body();
  const auto exchange = exchange_;
  if (exchange != nullptr) exchange->tell_half_close();
  advance();
  return true;
}

bool H1Calls::drain() {
  keep_alive_ = false;
  if (exchange_ == nullptr) closing_ = true;
  return !is_over();
}

std::int64_t H1Calls::next_check_ns(SocketState socket) const {
  if (exchange_ == nullptr && reserved_.bytes() != 0)
    return later(admitted_ns_, kReservationTime.count());
  const bool client_reads = socket == SocketState::kBlocked || !output_.empty();
  if (exchange_ != nullptr || client_reads || ticket_) return kNoDeadline;
  const Options& options = shard_.options();
  const bool idle = parser_ == nullptr && input_.empty();
  const std::int64_t most_ns = idle ? options.http_idle_timeout_ns : options.header_timeout_ns;
  return most_ns == 0 ? kNoDeadline : later(waiting_since_ns_, most_ns);
}

// A client that is slow or dead loses its reservation, so that it does not hold up the others.
bool H1Calls::check_time() {
  if (exchange_ == nullptr && shard_.now_ns() - admitted_ns_ >= kReservationTime.count()) {
    reserved_.clear();
    hold();
  }
  return next_check_ns(SocketState::kFree) > shard_.now_ns();
}

// One read may bring thousands of requests that are answered at once. So they are taken in a loop,
// not by recursion, and only as fast as the client reads the answers.
void H1Calls::advance() {
  if (advancing_) return;
  advancing_ = true;
  if (read_ < input_.size()) {
    const TurnMeter meter(turns(), Work::kRequests);
    while (exchange_ == nullptr && !closing_ && !is_behind() && read_ < input_.size() &&
           has_turn() && advance_once()) {
    }
  }
  advancing_ = false;
  input_.erase(0, std::exchange(read_, 0));
  if (input_.empty()) input_.shrink_to_fit();
  // The rest of the input is not a whole request.
  if (input_ended_ && exchange_ == nullptr && !is_behind() && !has_backlog_) closing_ = true;
  pump_tunnel();
  pump_body();
  hold();
}

// If the client's turn is over, advance() is called again in the next one.
bool H1Calls::has_turn() {
  if (has_backlog_) return false;
  if (!turns().must_wait()) return true;
  has_backlog_ = true;
  turns().defer([this] {
    has_backlog_ = false;
    advance();
    on_output_();
  });
  return false;
}

// False when more bytes are needed.
bool H1Calls::advance_once() {
  const Options& options = shard_.options();
  if (parser_ == nullptr)
    parser_ = std::make_unique<H1Parser>(options.max_http_head_bytes, options.max_http_body_bytes,
                                         options.streams_body);
  std::string_view rest = std::string_view(input_).substr(read_);
  const auto state = parser_->feed(rest);
  read_ = input_.size() - rest.size();
  switch (state) {
    case H1Parser::State::kHead:
      return false;
    case H1Parser::State::kBody:
      if (parser_->streams_body()) return start_streamed_request();
      waiting_since_ns_ = shard_.now_ns();
      reserve_body();
      if (parser_->expects_continue() && !std::exchange(continued_, true)) {
        output_.push({}, base::Rope(std::string(kContinue)));
        on_output_();
      }
      return false;
    case H1Parser::State::kFailed:
      refuse(parser_->failure());
      return false;
    case H1Parser::State::kComplete:
      return parser_->streams_body() ? start_streamed_request() : start_request();
  }
  return false;
}

bool H1Calls::start_request() {
  H1Request parsed = parser_->take();
  parser_.reset();
  if (ticket_) release_body();
  running_bytes_ = parsed.body.size();
  return hand_over(std::move(parsed), /*streams_body=*/false);
}

// The parser is kept: it holds the first piece of the body.
bool H1Calls::start_streamed_request() {
  if (parser_->expects_continue()) output_.push({}, base::Rope(std::string(kContinue)));
  body_open_ = true;
  return hand_over(parser_->head(), /*streams_body=*/true);
}

bool H1Calls::hand_over(H1Request parsed, bool streams_body) {
  continued_ = false;
  is_http11_ = parsed.is_http11;
  keep_alive_ = keep_alive_ && parsed.keep_alive;
  HttpRequest request;
  request.method = std::move(parsed.method);
  request.host = parsed.fields.find("host").value_or("");
  const bool has_host = parsed.fields.all("host").size() == 1;
  if ((is_http11_ && !has_host) || !set_target(request, parsed.target)) {
    refuse(400);
    return false;
  }
  request.headers = std::move(parsed.fields);
  request.body = base::SharedBytes(std::move(parsed.body));
  request.peer = peer_;
  request.is_http10 = !is_http11_;
  request.streams_body = streams_body;
  exchange_ = std::make_shared<StreamExchange>(ExchangeKind::kHttp, shard_.shared_from_this());
  exchange_->link = this;
  exchange_->info.origin = origin();
  exchange_->handed_out = true;
  exchange_->answers_head = request.method == "HEAD";
  shard_.loop().calls_handler();
  shard_.http()(std::move(request), HttpResponder(std::make_shared<StreamHandle>(exchange_)));
  return true;
}

// Answers bytes that are not a valid request, as Go's server does, and ends the connection.
void H1Calls::refuse(int status) {
  const std::string text = std::to_string(status) + " " + std::string(reason_phrase(status));
  output_.push({}, base::Rope("HTTP/1.1 " + text +
                              "\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" + text));
  closing_ = true;
  body_open_ = false;
  read_ = input_.size();
  release_body();
  parser_.reset();
  on_output_();
}

void H1Calls::carry_out(StreamExchange& exchange, StreamOrders orders) {
  const auto keep = exchange.shared_from_this();
  if (orders.head) release_body();
  if (orders.head) orders.head->status == 101 ? open_tunnel(*orders.head) : write_head(exchange, *orders.head);
  for (base::Rope& piece : orders.messages) write_piece(std::move(piece));
  if (orders.end) {
    if (!orders.end->ok()) keep_alive_ = chunked_ = false;  // no last chunk: the client sees a body cut short
    if (chunked_ && !bodiless_) output_.push({}, base::Rope(std::string("0\r\n\r\n")));
    finish_request();
  } else if (orders.credit > 0) {
    exchange.credit += orders.credit;
    pump_tunnel();
    pump_body();
  }
  on_output_();
}

void H1Calls::open_tunnel(const HttpHead& head) {
  std::string text = "HTTP/1.1 101 Switching Protocols\r\n";
  for (const auto& [name, value] : head.fields)
    text.append(one_line(name)).append(": ").append(one_line(value)).append("\r\n");
  output_.push({}, base::Rope(text.append("\r\n")));
  tunnel_ = true;
  keep_alive_ = chunked_ = bodiless_ = false;
}

// Gives the handler the bytes that have come, if it has asked for some. advance() calls this again
// after it has removed the request itself from input_.
void H1Calls::pump_tunnel() {
  if (!tunnel_ || advancing_) return;
  const auto exchange = exchange_;
  if (exchange == nullptr || exchange->credit == 0 || input_.empty()) return;
  --exchange->credit;
  base::SharedBytes bytes(std::exchange(input_, std::string()));
  if (exchange->events->on_message) exchange->events->on_message(std::move(bytes));
}

// Gives the handler the parts of the body that have come, as many as it has asked for. If the
// handler asks for more from within on_message, the loop here delivers them.
void H1Calls::pump_body() {
  if (pumping_ || advancing_) return;
  pumping_ = true;
  const auto exchange = exchange_;
  while (body_open_ && exchange->credit > 0) {
    std::string_view rest(input_);
    const auto state = parser_->feed(rest);
    input_.erase(0, input_.size() - rest.size());
    if (state == H1Parser::State::kFailed) {
      closing_ = true;
      abandon_body();
      break;
    }
    std::string part = parser_->take_body_part();
    const bool complete = state == H1Parser::State::kComplete;
    const bool waits = part.empty();
    if (complete) {
      body_open_ = false;
      parser_.reset();
    }
    if (!waits) {
      --exchange->credit;
      if (exchange->events->on_message) exchange->events->on_message(base::SharedBytes(std::move(part)));
    }
    if (complete && exchange_ == exchange) exchange->tell_half_close();
    if (waits) break;
  }
  pumping_ = false;
  on_output_();
}

// Ends a request whose body will not be complete.
void H1Calls::abandon_body() {
  body_open_ = keep_alive_ = false;
  parser_.reset();
  input_.clear();
  if (const auto exchange = std::exchange(exchange_, nullptr)) exchange->cancel();
}

void H1Calls::write_head(const StreamExchange& exchange, const HttpHead& head) {
  if (body_open_) keep_alive_ = false;  // the rest of the body will not be read
  bodiless_ = exchange.answers_head || !may_have_body(head.status);
  chunked_ = !head.length && is_http11_ && may_have_body(head.status);
  if (!head.length && !is_http11_) keep_alive_ = false;  // the end of the connection ends the body
  std::string text = is_http11_ ? "HTTP/1.1 " : "HTTP/1.0 ";
  text.append(std::to_string(head.status)).append(" ").append(reason_phrase(head.status)).append("\r\n");
  const auto field = [&text](std::string_view name, std::string_view value) {
    text.append(one_line(name)).append(": ").append(one_line(value)).append("\r\n");
  };
  for (const auto& [name, value] : head.fields) field(name, value);
  field("Date", shard_.http_date());
  if (head.length && may_have_body(head.status)) field("Content-Length", std::to_string(*head.length));
  if (chunked_) field("Transfer-Encoding", "chunked");
  if (!keep_alive_ && is_http11_) field("Connection", "close");
  if (keep_alive_ && !is_http11_) field("Connection", "keep-alive");
  output_.push({}, base::Rope(text.append("\r\n")));
}

void H1Calls::write_piece(base::Rope piece) {
  if (bodiless_ || piece.empty()) return;
  if (!chunked_) return output_.push({}, std::move(piece));
  base::Rope chunk(chunk_head(piece.size()));
  chunk.append(std::move(piece));
  chunk.append(std::string_view("\r\n"));
  output_.push({}, std::move(chunk));
}

void H1Calls::finish_request() {
  const auto exchange = std::exchange(exchange_, nullptr);
  exchange->over();
  waiting_since_ns_ = shard_.now_ns();
  if (std::exchange(body_open_, false)) {
    keep_alive_ = false;
    parser_.reset();
    input_.clear();
  }
  if (!keep_alive_) closing_ = true;
  advance();
}

void H1Calls::produce(OutputBatch& batch) {
  const std::size_t before = batch.size();
  output_.take(std::min(output_.size(), batch.full_bytes()), batch);
  if (batch.size() > before) waiting_since_ns_ = shard_.now_ns();
  if (exchange_ != nullptr) return exchange_->drained(batch.size() - before);
  if (!input_.empty() || input_ended_) advance();  // requests may have waited for this
}

}  // namespace etcd::rpc
