#include "client/threaded/loop_request.h"

#include "client/core.h"
#include "client/durations.h"

namespace etcd::client::detail {

void LoopRequest::send_encoded(Encoded request, Handler handler) {
  cancel();
  request_ = std::move(request);
  handler_ = std::move(handler);
  was_retried_ = false;
  attempt();
}

void LoopRequest::cancel() {
  backoff_.cancel();
  exchange_.reset();
}

void LoopRequest::attempt() {
  Core& core = runtime_.client().core();
  Exchange::Spec spec{.method = request_.method};
  spec.is_idempotent = request_.retry == Retry::kUntilAnswered;
  spec.may_be_abandoned = request_.retry == Retry::kByCaller;
  spec.message = spec.is_idempotent ? request_.message : std::exchange(request_.message, {});
  if (request_.timeout.count() > 0)
    spec.until_ns = core.loop().clock().monotonic_ns() + clamped_ns(request_.timeout);
  response_.reset();
  exchange_ = core.start(std::move(spec),
                         {[this](base::SharedBytes message) { response_ = std::move(message); },
                          [this](std::optional<Error> error) { on_end(std::move(error)); }});
}

void LoopRequest::on_end(std::optional<Error> error) {
  was_retried_ |= exchange_->was_duplicated();
  sent_at_ = std::exchange(exchange_, {})->sent_at();
  if (!error && !response_) error = errors::malformed();
  if (error && request_.retry == Retry::kUntilAnswered && errors::is_transient(*error)) {
    was_retried_ = true;
    return runtime_.start(backoff_, kRetryBackoff);
  }
  Handler handler = std::move(handler_);
  if (error) return handler(tl::unexpected(std::move(*error)));
  const base::SharedBytes response = *std::exchange(response_, {});
  handler(response.view());
}

}  // namespace etcd::client::detail
