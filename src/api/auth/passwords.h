// Passwords: hashes and checks passwords where nobody else waits: bcrypt takes some 50 ms each.
//
// Work is done on the threads behind `elsewhere`; clients take turns there, so that a
// flood of wrong passwords delays only the logins of its sender. A password that was right not
// long ago is right at once (auth::PasswordCache). Equal logins that wait are checked together:
// after a start, all programs of one user log in at once. Any thread; answers come on the asker's
// loop.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "api/auth/elsewhere.h"
#include "api/fairness/fair_queue.h"
#include "auth/bcrypt.h"
#include "auth/password_cache.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "rpc/call.h"
#include "rpc/wait.h"

namespace etcd::api {

// `given` if bcrypt has such a cost; else, with a warning, the default.
int usable_bcrypt_cost(int given, base::Logger& logger);

class Passwords {
 public:
  // After a start, the programs of all users log in at once.
  static constexpr int kMaxWaiting = 1024;
  // A client may have so many logins waiting although others have filled those places.
  static constexpr int kGrantedPlaces = 8;

  // `cost`: of new hashes. `elsewhere`: threads that are there for them, see Elsewhere. All must outlive it.
  Passwords(int cost, Elsewhere::Run elsewhere, base::Clock& clock)
      : cost_(cost),
        nobodys_hash_(make_nobodys_hash(cost)),
        elsewhere_(std::move(elsewhere), 2 * kMaxWaiting),
        clock_(clock),
        cache_(make_key()) {}

  // bcrypt's text with a new salt. kTooManyRequests, and the errors of auth::bcrypt_hash().
  rpc::Wait<std::string> hash(std::string password, rpc::Loop& loop);

  struct Login {
    std::string user;
    std::string password;
    std::string hash;  // what is stored for the user
    friend auto operator<=>(const Login&, const Login&) = default;
  };
  // What no password has as its hash. To check against it takes as long as against a user's, so that it does not show who is one.
  const std::string& nobodys_hash() const { return nobodys_hash_; }
  // Errors: kAuthFailed, kTooManyRequests; kCanceled if the call has ended before its turn.
  rpc::Wait<> check(const rpc::CallInfo& call, Login login, rpc::Loop& loop);

 private:
  struct Asker {
    const std::atomic<bool>* is_canceled;
    rpc::Resume<void> resume;
  };

  struct Place {
    std::uint64_t client;
    std::map<Login, std::vector<Asker>>::iterator login;
  };

  static auth::PasswordCache::Key make_key();
  static std::string make_nobodys_hash(int cost);
  bool take_place(std::uint64_t client);
  void check_next();
  Status check_now(const Login& login);

  const int cost_;
  const std::string nobodys_hash_;
  Elsewhere elsewhere_;
  base::Clock& clock_;
  auth::PasswordCache cache_;
  std::mutex mutex_;
  std::map<Login, std::vector<Asker>> waiting_;  // under mutex_
  FairQueue<std::uint64_t, Place> order_;        // under mutex_
  std::map<std::uint64_t, int> places_;          // by client, under mutex_
};

}  // namespace etcd::api
