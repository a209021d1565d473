// Mutex: a lock that processes on different hosts share. Lock: the ownership of one.
//
//   Result<Lock> lock = Mutex(session, "locks/report").try_lock_for(10s).get();
//   if (lock) etcd.commit(Txn().when(lock->guard()).then(op::put("report", text))).get();
//
// Each contender creates a key below "NAME/", and the oldest key owns the lock. Go's
// concurrency.Mutex and `etcdctl lock` do the same, so all of them exclude each other. No other
// keys may begin with "NAME/". Every acquisition has its own key, so threads that share a session
// or a Mutex exclude each other, too. The lock is fair, and not recursive.
//
// Any thread may use both classes. Both keep the session open.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "call.h"
#include "session.h"

namespace etcd::client {

namespace detail {
struct LockHandle;
}

// Destroying it unlocks, and waits up to five seconds until the key is deleted.
class [[nodiscard]] Lock {
 public:
  Lock(Lock&&) noexcept;
  Lock& operator=(Lock&&) noexcept;
  ~Lock();

  // A process can be paused right after is_lost() returned false. A transaction with this
  // comparison is safe all the same: it succeeds only while no other contender can own the lock.
  // If the lock is known to be lost, the comparison never holds.
  Compare guard() const;
  // Each later owner has a higher number, so systems other than etcd can reject earlier owners.
  // Across a restore from a backup, that holds only with --bump-revision.
  std::int64_t fencing_token() const;
  const std::string& key() const;
  const Session& session() const;

  // True once the session is lost (session.h), the key was deleted, or unlock() was called.
  bool is_lost() const { return loss().has_value(); }
  // The error has ErrorKind::kLockLost, and the cause as its reason.
  std::optional<Error> loss() const;
  // Finishes when the ownership ends: with loss(), or with the result of unlock(). Its callback
  // cannot interrupt work on the callback thread, which must check is_lost() instead.
  Call<void> done() const;

  // Deletes the key, and returns done(). After a timeout, the deletion is retried in the
  // background for as long as the session lasts. Errors: kLockLost, also if the key was gone
  // already. A retried deletion cannot detect that, so success does not replace guard().
  Call<void> unlock() const;

  // This is internal to the library.
  explicit Lock(std::unique_ptr<detail::LockHandle> handle);

 private:
  std::unique_ptr<detail::LockHandle> handle_;
};

// A call that fails or is canceled removes its key in the background. Errors of all three:
// kSessionLost; kLockLost if the key is deleted while it waits; those of a request.
class Mutex {
 public:
  Mutex(Session session, std::string_view name);

  // Waits without a time limit, also through outages that the session survives.
  Call<Lock> lock() const;
  // Does not wait for another owner. Errors: kLocked.
  Call<Lock> try_lock() const;
  // Errors: kTimeout. If `timeout` is not positive, this is try_lock().
  Call<Lock> try_lock_for(std::chrono::nanoseconds timeout) const;

 private:
  Session session_;
  std::string prefix_;
};

}  // namespace etcd::client
