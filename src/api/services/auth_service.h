// AuthService: etcd's Auth service. Every request is an entry of the log, even a question, and the
// state machine decides who may ask. The service checks logins, and turns passwords into hashes.
#pragma once

#include "api/auth/passwords.h"
#include "api/auth/tokens.h"
#include "api/calls/methods.h"

namespace etcd::api {

class AuthService {
 public:
  // Both must outlive it.
  AuthService(Passwords& passwords, Tokens& tokens) : passwords_(passwords), tokens_(tokens) {}

  void register_methods(Methods& methods);

 private:
  rpc::Task<Reply> authenticate(Call& call);
  rpc::Task<Result<base::Rope>> log_in(Call& call, std::string user, std::string password);
  rpc::Task<Status> check_password(Call& call, const std::string& user,
                                   const std::string& password);
  rpc::Task<Reply> user_add(Call& call);
  rpc::Task<Reply> user_change_password(Call& call);
  rpc::Task<Result<std::string>> hash_for_admin(Call& call, std::string_view password);

  Passwords& passwords_;
  Tokens& tokens_;
};

}  // namespace etcd::api
