#include "rpc/h1_parser.h"

#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstdint>
#include <utility>

#include "rpc/growing_body.h"
#include "rpc/http_text.h"

namespace etcd::rpc {

namespace http = boost::beast::http;

namespace {

std::string_view view_of(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

int status_for(const boost::system::error_code& error) {
  if (error == http::error::body_limit) return 413;
  if (error == http::error::header_limit || error == http::error::buffer_overflow) return 431;
  return 400;
}

}  // namespace

struct H1Parser::Beast {
  http::request_parser<GrowingBody> parser;
};

H1Request H1Parser::head() const {
  const auto& message = beast_->parser.get();
  H1Request request;
  request.method = view_of(message.method_string());
  request.target = view_of(message.target());
  request.is_http11 = message.version() >= 11;
  request.keep_alive = message.keep_alive();
  for (const auto& field : message)
    request.fields.add(lower_case(view_of(field.name_string())), view_of(field.value()));
  for (const auto& [name, value] : long_fields_) request.fields.add(name, value);
  return request;
}

H1Parser::H1Parser(std::size_t max_head_bytes, std::size_t max_body_bytes, const StreamsBody& streams_body)
    : head_(max_head_bytes), beast_(std::make_unique<Beast>()), max_body_bytes_(max_body_bytes), may_stream_(streams_body) {
  // The head is judged before it gets there, and may have got a CR for each LF.
  beast_->parser.header_limit(static_cast<std::uint32_t>(std::min<std::size_t>(2 * max_head_bytes, UINT32_MAX)));
  beast_->parser.body_limit(UINT64_MAX);  // it would judge the Content-Length before it is known what the body is for
}

H1Parser::~H1Parser() = default;

H1Parser::State H1Parser::feed(std::string_view& input) {
  auto& parser = beast_->parser;
  if (failure_ == 0 && !parser.is_header_done() && !read_head(input)) return failure_ != 0 ? State::kFailed : State::kHead;
  while (failure_ == 0 && !parser.is_done() && !input.empty()) {
    const boost::system::error_code error = put_front(parser, input);
    if (error == http::error::need_more) break;
    if (error) failure_ = status_for(error);
  }
  if (failure_ != 0) return State::kFailed;
  return parser.is_done() ? State::kComplete : State::kBody;
}

// False as long as it is not complete, and if it is refused.
bool H1Parser::read_head(std::string_view& input) {
  const H1Head::State state = head_.look_at(input);
  if (state == H1Head::State::kTooLarge) failure_ = 431;
  if (state != H1Head::State::kComplete) return false;
  std::string_view head = head_.for_parser(input, long_fields_);
  const boost::system::error_code error = put_front(beast_->parser, head);
  if (error || !beast_->parser.is_header_done()) failure_ = error ? status_for(error) : 400;
  if (failure_ != 0) return false;
  input.remove_prefix(head_.size());
  on_head();
  return true;
}

// The parser stops after the head for this, and goes on with the body afterwards.
void H1Parser::on_head() {
  const auto& message = beast_->parser.get();
  streams_body_ = may_stream_ && may_stream_(view_of(message.method_string()), view_of(message.target()));
  if (!streams_body_) limit_body();
  beast_->parser.eager(true);
}

void H1Parser::limit_body() {
  const auto length = beast_->parser.content_length();
  if (length && *length > max_body_bytes_) failure_ = 413;
  beast_->parser.body_limit(max_body_bytes_);
}

bool H1Parser::expects_continue() const {
  const auto& message = beast_->parser.get();
  return message.version() >= 11 && boost::beast::iequals(message[http::field::expect], "100-continue");
}

H1Request H1Parser::take() {
  H1Request request = head();
  request.body = take_body_part();
  return request;
}

std::size_t H1Parser::body_bytes() const {
  return beast_->parser.get().body().size();
}

std::size_t H1Parser::announced_bytes() const {
  return beast_->parser.content_length().value_or(0);
}

std::string H1Parser::take_body_part() {
  return std::exchange(beast_->parser.get().body(), std::string());
}

}  // namespace etcd::rpc
