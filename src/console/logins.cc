#include "console/logins.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/encoding.h"
#include "client/messages.h"

namespace etcd::console {

std::string Logins::hide_token(std::string_view response, std::string handle) {
  client::AuthenticateResponse login;
  CHECK(client::decode(response, login));
  const std::lock_guard lock(mutex_);
  if (logins_.size() == kMaxLogins) logins_.pop_front();
  logins_.push_back({handle, std::move(login.token)});
  login.token = std::move(handle);
  return client::encode(login);
}

std::string Logins::token_of(const std::string& handle) const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(logins_, handle, &Login::handle);
  return found == logins_.end() ? handle : found->token;
}

void Logins::forget(const std::string& handle) {
  const std::lock_guard lock(mutex_);
  std::erase_if(logins_, [&](const Login& login) { return login.handle == handle; });
}

}  // namespace etcd::console
