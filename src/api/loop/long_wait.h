// LongWait: ends the waits of a call that may never end by themselves, such as the wait for a lock.
// They end with kCanceled when the caller is gone, and with kStopped when the member stops.
// LongWaits: those of one loop.
//
// Owner: the call's task, and the Lane.
#pragma once

#include <memory>
#include <optional>
#include <unordered_set>

#include "rpc/call.h"
#include "rpc/wait.h"

namespace etcd::api {

class LongWait;

class LongWaits {
 public:
  // Ends all, now and later.
  void stop();

 private:
  friend class LongWait;
  std::unordered_set<LongWait*> all_;
  bool is_stopped_ = false;
};

class LongWait {
 public:
  LongWait(rpc::UnaryCall& call, LongWaits& of_loop) : call_(call), of_loop_(of_loop) {
    if (of_loop.is_stopped_) reason_ = Errc::kStopped;
    of_loop.all_.insert(this);
    call.on_cancel([this] { end(Errc::kCanceled); });
  }
  ~LongWait() {
    call_.on_cancel(nullptr);
    of_loop_.all_.erase(this);
  }
  LongWait(const LongWait&) = delete;
  LongWait& operator=(const LongWait&) = delete;

  // Returns `wait`, which may now end early. Its operation must not use the task's variables.
  template <typename T>
  rpc::Wait<T> operator()(rpc::Wait<T> wait) {
    current_ = wait.state();
    if (reason_) rpc::WaitState::end(current_, reason_);
    return wait;
  }

 private:
  friend class LongWaits;
  // The task may end within this call, and destroy this object.
  void end(Errc reason) {
    reason_ = reason;
    if (current_ != nullptr) rpc::WaitState::end(std::move(current_), reason);
  }

  rpc::UnaryCall& call_;
  LongWaits& of_loop_;
  std::optional<Errc> reason_;
  std::shared_ptr<rpc::WaitState> current_;
};

inline void LongWaits::stop() {
  is_stopped_ = true;
  while (!all_.empty()) all_.extract(all_.begin()).value()->end(Errc::kStopped);
}

}  // namespace etcd::api
