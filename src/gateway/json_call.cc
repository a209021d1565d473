#include "gateway/json_call.h"

#include <utility>
#include <variant>

#include "rpc/turns.h"

namespace etcd::gateway {

namespace {

// Then others have their turn: a few bytes are a message.
constexpr int kMessagesAtOnce = 64;
// JSON of an answer with more takes milliseconds.
constexpr std::size_t kBytesOnLoop = 1024 * 1024;
// A larger answer is converted in parts, as its client reads them.
constexpr std::size_t kMaxWholeBytes = std::size_t{256} << 10;
constexpr std::size_t kPartBytes = std::size_t{32} << 10;

rpc::GrpcStatus invalid(std::string text) {
  return {rpc::GrpcCode::kInvalidArgument, std::move(text)};
}

}  // namespace

JsonCall::JsonCall(const rpc::LocalClient& client, const rpc::Method& method,
                   const MethodMessages& messages, rpc::LocalCallHead head, JsonCallEvents events)
    : client_(client),
      messages_(messages),
      is_bidi_(std::holds_alternative<rpc::BidiHandler>(method.handler)),
      is_unary_(std::holds_alternative<rpc::UnaryHandler>(method.handler)),
      events_(std::move(events)) {
  rpc::LocalCallEvents of_call;
  of_call.on_wanted = [this] { pump(); };
  of_call.on_message = [this](base::Rope message) { on_message(std::move(message)); };
  of_call.on_end = [this](const rpc::GrpcStatus& status) { end(status); };
  call_ = client.make(method, std::move(head), std::move(of_call));
}

void JsonCall::start() {
  if (is_bidi_) make({});
  pump();
}

void JsonCall::feed(std::string_view text) {
  if (!input_over_) splitter_.append(text);
  pump();
}

void JsonCall::end_input() {
  splitter_.end();
  pump();
}

// A message that is taken may make the method want the next, which the same loop takes up.
void JsonCall::pump() {
  if (over_ || std::exchange(pumping_, true)) return;
  hungry_ = false;
  if (is_bidi_) {
    int taken = 0;
    while (taken < kMessagesAtOnce && take_message()) ++taken;
    if (taken == kMessagesAtOnce) pump_later();
  } else if (!input_over_) {
    take_only_message();
  }
  pumping_ = false;
  if ((hungry_ || input_over_) && !over_ && events_.on_hungry) events_.on_hungry();
}

void JsonCall::pump_later() {
  if (std::exchange(*is_posted_, true)) return;
  client_.post([this, weak = std::weak_ptr(is_posted_)] {
    const auto is_posted = weak.lock();
    if (is_posted == nullptr) return;
    *is_posted = false;
    pump();
  });
}

// False when there is nothing more to be done now.
bool JsonCall::take_message() {
  if (over_ || input_over_) return false;
  if (splitter_.is_over()) finish_input();
  if (!call_->wants_message()) return false;
  std::string_view json;
  const auto found = splitter_.next(json);
  hungry_ = found == JsonSplitter::Found::kNothingYet;
  if (hungry_) return false;
  auto message = found == JsonSplitter::Found::kValue ? messages_.request.encode(json) : etcd::fail(Errc::kInvalid);
  message ? call_->send(base::SharedBytes(std::move(*message))) : finish_input();
  return true;
}

void JsonCall::finish_input() {
  input_over_ = true;
  call_->close();
}

void JsonCall::take_only_message() {
  std::string_view json;
  const auto found = splitter_.next(json);
  hungry_ = found == JsonSplitter::Found::kNothingYet;
  if (hungry_) return;
  input_over_ = true;
  if (found == JsonSplitter::Found::kError) return end(invalid(splitter_.error()));
  if (found == JsonSplitter::Found::kEnd) return make({});
  auto message = messages_.request.encode(json);
  if (!message) return end(invalid(message.error().detail));
  make(std::move(*message));
}

void JsonCall::make(std::string request) {
  was_made_ = true;
  call_->start(base::SharedBytes(std::move(request)));
}

void JsonCall::on_message(base::Rope message) {
  if (over_) return;
  if (is_unary_ && message.size() > kMaxWholeBytes) {
    const std::size_t encoded_bytes = message.source() == nullptr ? message.size() : 0;
    const std::size_t text_bytes = events_.on_piece ? 0 : message.size() / 3 * 4;
    charge_.set(client_.origin().account, encoded_bytes + text_bytes);
    parts_.emplace(std::move(message), kPartBytes);
    call_->pause();
    return convert_later();
  }
  auto json = messages_.response.to_json(message.flatten());
  json ? events_.on_message(std::move(*json))
       : end({rpc::GrpcCode::kInternal, json.error().detail});
}

void JsonCall::pause() {
  is_paused_ = true;
  call_->pause();
}

void JsonCall::resume() {
  is_paused_ = false;
  parts_ ? convert_later() : call_->resume();
}

void JsonCall::convert_later() {
  if (is_paused_ || over_ || std::exchange(is_converting_, true)) return;
  client_.post([this, turns = client_.origin().turns, alive = std::weak_ptr(is_posted_)] {
    turns->run([this, alive] {
      if (!alive.expired() && !over_ && parts_) convert();
    });
  });
}

void JsonCall::convert() {
  JsonParts::Part part = parts_->take();
  if (run_elsewhere_ == nullptr || part.encoded.size() <= kBytesOnLoop)
    return tell_piece(part.to_json(messages_.response), part.is_last);
  (*run_elsewhere_)(client_.origin(), [this, client = client_, type = messages_.response,
                                       part = std::move(part), alive = std::weak_ptr(is_posted_)] {
    client.post([this, alive, text = part.to_json(type), is_last = part.is_last]() mutable {
      if (!alive.expired() && !over_) tell_piece(std::move(text), is_last);
    });
  });
}

void JsonCall::tell_piece(Result<std::string> text, bool is_last) {
  is_converting_ = false;
  if (!text) return end({rpc::GrpcCode::kInternal, text.error().detail});
  events_.on_piece ? events_.on_piece(std::move(*text)) : void(gathered_ += *text);
  if (!is_last) return convert_later();
  if (!events_.on_piece) events_.on_message(std::exchange(gathered_, {}));
  drop_parts();
  call_->resume();
}

void JsonCall::drop_parts() {
  parts_.reset();
  charge_.clear();
}

void JsonCall::end(const rpc::GrpcStatus& status) {
  if (std::exchange(over_, true)) return;
  events_.on_end(status);
}

void JsonCall::cancel() {
  over_ = true;
  drop_parts();
  call_->cancel();
}

}  // namespace etcd::gateway
