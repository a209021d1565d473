#include "client/threaded/tenure.h"

#include <algorithm>
#include <utility>

#include "client/own_errors.h"

namespace etcd::client::detail {

namespace {

constexpr std::chrono::seconds kMaxDestructorWait{5};

}  // namespace

std::shared_ptr<Tenure> Tenure::of_session(Runtime& runtime, LeaseClock::time_point expiry) {
  auto tenure = std::make_shared<Tenure>();
  tenure->runtime_ = runtime.shared_from_this();
  tenure->expiry_ = expiry;
  return tenure;
}

std::shared_ptr<Tenure> Tenure::of_lock(std::shared_ptr<Tenure> session) {
  auto tenure = std::make_shared<Tenure>();
  tenure->runtime_ = session->runtime_;
  tenure->session_ = std::move(session);
  return tenure;
}

// The functions that can settle keep the tenure alive: a callback may destroy its last owner.
std::optional<Error> Tenure::loss() {
  const auto alive = shared_from_this();
  const std::optional<Error> of_session = session_ ? session_->loss() : std::nullopt;
  {
    const std::lock_guard lock(mutex_);
    if (loss_ || (!of_session && LeaseClock::now() < expiry_)) return loss_;
  }
  const Error error =
      error_for(of_session ? of_session->reason : "the lease was not renewed within its TTL");
  if (end(error)) settle(tl::unexpected(error));
  const std::lock_guard lock(mutex_);
  return loss_;
}

LeaseClock::time_point Tenure::expiry() {
  const std::lock_guard lock(mutex_);
  return loss_ ? LeaseClock::time_point() : expiry_;
}

void Tenure::extend(LeaseClock::time_point expiry) {
  const std::lock_guard lock(mutex_);
  if (LeaseClock::now() < expiry_) expiry_ = std::max(expiry_, expiry);
}

void Tenure::lose(std::string reason) {
  const auto alive = shared_from_this();
  const Error error = error_for(std::move(reason));
  if (!loss() && end(error)) settle(tl::unexpected(error));
}

Call<void> Tenure::release() {
  const auto alive = shared_from_this();
  if (!loss()) end(error_for(session_ ? "it was released" : "the session was closed"));
  return done();
}

void Tenure::release_and_wait() {
  const Call<void> released = release();
  if (!runtime_->is_on_loop()) released.wait_for(kMaxDestructorWait);
}

void Tenure::abandon(const std::string& reason) {
  lose(reason);
  settle(tl::unexpected(error_for(reason)));
}

Error Tenure::error_for(std::string reason) const {
  return session_ ? errors::lock_lost(std::move(reason)) : errors::session_lost(std::move(reason));
}

bool Tenure::end(const Error& error) {
  std::unique_lock lock(mutex_);
  if (loss_) return false;
  loss_ = error;
  const auto subscribers = std::exchange(subscribers_, {});
  lock.unlock();
  for (const auto& weak : subscribers) {
    if (const auto on_end = weak.lock()) (*on_end)();
  }
  return true;
}

void Tenure::settle(const Result<void>& result) {
  std::unique_lock lock(mutex_);
  if (settled_) return;
  settled_ = result;
  const auto waiters = std::exchange(waiters_, {});
  lock.unlock();
  for (const auto& weak : waiters) {
    if (const auto waiter = weak.lock()) waiter->finish(Result<void>(result));
  }
}

Call<void> Tenure::done() {
  const auto alive = shared_from_this();
  (void)loss();
  const auto waiter = std::make_shared<Outcome<void>>(runtime_->callbacks());
  const std::lock_guard lock(mutex_);
  if (settled_) {
    waiter->finish(Result<void>(*settled_));
  } else {
    std::erase_if(waiters_, [](const auto& other) { return other.expired(); });
    waiters_.push_back(waiter);
  }
  return Call<void>(waiter);
}

Tenure::Subscription Tenure::subscribe(std::function<void()> on_end) {
  auto subscription = std::make_shared<const std::function<void()>>(std::move(on_end));
  {
    const std::lock_guard lock(mutex_);
    if (!loss_) {
      std::erase_if(subscribers_, [](const auto& other) { return other.expired(); });
      subscribers_.push_back(subscription);
      return subscription;
    }
  }
  (*subscription)();
  return subscription;
}

}  // namespace etcd::client::detail
