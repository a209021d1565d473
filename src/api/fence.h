// The fence, as clients meet it. A member whose state differs from the majority's answers only the
// calls that an operator needs to examine it, and ends all streams that would pass its state on.
#pragma once

#include <functional>
#include <string>

#include "api/context.h"
#include "base/result.h"
#include "rpc/service.h"
#include "rpc/timer_wheel.h"

namespace etcd::api {

// Returns the error, UNAVAILABLE to clients, if the member is fenced. Any thread.
Status check_not_fenced(node::Node& node);
// Returns whether a fenced member still answers the method.
bool passes_fence(const rpc::Method& method);
// Returns the line for Status.errors; it is empty while the member is sound.
std::string describe_condition(const node::Integrity& integrity);

// Calls `on_fenced` once, on the first loop, within a fifth of a second after the member is fenced.
//
// Owner: Api. `context` must outlive it.
class FenceWatch {
 public:
  FenceWatch(Context& context, std::function<void()> on_fenced);
  ~FenceWatch() { timer_.cancel(); }
  FenceWatch(const FenceWatch&) = delete;
  FenceWatch& operator=(const FenceWatch&) = delete;

 private:
  void start_timer();

  Context& context_;
  std::function<void()> on_fenced_;
  rpc::Timer timer_;
};

}  // namespace etcd::api
