// Logins: keeps etcd's tokens on the server, and gives the browser a handle instead.
//
// etcd cannot revoke one token. But a handle is accepted only by this console, and only until the
// user logs out. Any thread. Invariant: at most kMaxLogins; the oldest is forgotten first.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

namespace etcd::console {

class Logins {
 public:
  static constexpr std::size_t kMaxLogins = 256;

  // Returns the AuthenticateResponse with `handle`, which must be secret, in place of its token.
  std::string hide_token(std::string_view response, std::string handle);
  // Returns an unknown handle unchanged, so that the API refuses it as an invalid token.
  std::string token_of(const std::string& handle) const;
  void forget(const std::string& handle);

 private:
  struct Login {
    std::string handle;
    std::string token;
  };

  mutable std::mutex mutex_;
  std::deque<Login> logins_;
};

}  // namespace etcd::console
