#include "client/mutex.h"

#include <utility>

#include "client/threaded/contender.h"
#include "client/threaded/handles.h"

namespace etcd::client {

Lock::Lock(std::unique_ptr<detail::LockHandle> handle) : handle_(std::move(handle)) {}
Lock::Lock(Lock&&) noexcept = default;
Lock& Lock::operator=(Lock&&) noexcept = default;
Lock::~Lock() = default;

Compare Lock::guard() const {
  // The key can outlive the loss, because the servers extend leases when they elect a leader.
  if (is_lost()) return create_revision_of(key()) < 0;
  return create_revision_of(key()) == handle_->create_revision;
}

std::int64_t Lock::fencing_token() const {
  return handle_->create_revision;
}

const std::string& Lock::key() const {
  return handle_->key;
}

const Session& Lock::session() const {
  return handle_->session;
}

std::optional<Error> Lock::loss() const {
  return handle_->tenure->loss();
}

Call<void> Lock::done() const {
  return handle_->tenure->done();
}

Call<void> Lock::unlock() const {
  return handle_->tenure->release();
}

Mutex::Mutex(Session session, std::string_view name)
    : session_(std::move(session)), prefix_(std::string(name) + "/") {}

Call<Lock> Mutex::lock() const {
  return detail::contend(session_, {.prefix = prefix_});
}

Call<Lock> Mutex::try_lock() const {
  return detail::contend(session_, {.prefix = prefix_, .waits = false});
}

Call<Lock> Mutex::try_lock_for(std::chrono::nanoseconds timeout) const {
  if (timeout.count() <= 0) return try_lock();
  return detail::contend(session_, {.prefix = prefix_, .timeout = timeout});
}

}  // namespace etcd::client
