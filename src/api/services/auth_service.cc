#include "api/services/auth_service.h"

#include <utility>

#include "api/admission/enum_checks.h"
#include "auth/fields.h"
#include "base/base64.h"

namespace etcd::api {

namespace {

constexpr const char* kAuthService = "etcdserverpb.Auth";

using node::RequestKind;

constexpr std::pair<const char*, RequestKind> kPlainAuthMethods[] = {
    {"AuthStatus", RequestKind::kAuthStatus},
    {"AuthEnable", RequestKind::kAuthEnable},
    {"AuthDisable", RequestKind::kAuthDisable},
    {"UserGet", RequestKind::kAuthUserGet},
    {"UserList", RequestKind::kAuthUserList},
    {"UserDelete", RequestKind::kAuthUserDelete},
    {"UserGrantRole", RequestKind::kAuthUserGrantRole},
    {"UserRevokeRole", RequestKind::kAuthUserRevokeRole},
    {"RoleAdd", RequestKind::kAuthRoleAdd},
    {"RoleGet", RequestKind::kAuthRoleGet},
    {"RoleList", RequestKind::kAuthRoleList},
    {"RoleDelete", RequestKind::kAuthRoleDelete},
    {"RoleGrantPermission", RequestKind::kAuthRoleGrantPermission},
    {"RoleRevokePermission", RequestKind::kAuthRoleRevokePermission}};

// In etcd's metrics, each of these types begins with "Auth".
Reply measured_reply(const Call& call, Result<base::Rope> response) {
  const std::string& method = call.info().method->name;
  const std::string type = method.starts_with("Auth") ? method : "Auth" + method;
  call.context.metrics.observe_auth(type.c_str(), response.has_value(), call.age().count());
  return response;
}

// The request enters the log as it came, so the state machine must be able to read it.
rpc::Task<Reply> propose_auth_request(RequestKind kind, Call& call) {
  const auto decoder = std::bind_front(auth::decode_request, std::to_underlying(kind));
  CO_TRY_ASSIGN(const auth::Request request, call.decode(decoder));
  CO_TRY(call.admit());
  if (auto refusal = refuse_unknown_values(request)) co_return *refusal;
  co_return measured_reply(call, co_await call.propose({kind, call.request()}));
}

}  // namespace

void AuthService::register_methods(Methods& methods) {
  methods.add(kAuthService, "Authenticate", Rule::kAnybody,
              std::bind_front(&AuthService::authenticate, this));
  methods.add(kAuthService, "UserAdd", Rule::kByLog, std::bind_front(&AuthService::user_add, this));
  methods.add(kAuthService, "UserChangePassword", Rule::kByLog,
              std::bind_front(&AuthService::user_change_password, this));
  for (const auto& [name, kind] : kPlainAuthMethods) {
    const Rule rule = kind == RequestKind::kAuthStatus ? Rule::kAnybody : Rule::kByLog;
    methods.add(kAuthService, name, rule, std::bind_front(propose_auth_request, kind));
  }
}

rpc::Task<Reply> AuthService::authenticate(Call& call) {
  CO_TRY_ASSIGN(auto request, call.decode<client::AuthenticateRequest>());
  CO_TRY(call.admit(ForLearner::kAllowed));
  co_return measured_reply(
      call, co_await log_in(call, std::move(request.name), std::move(request.password)));
}

// The entry makes the token known to all members. If the users have changed by then, the password
// may have changed, too.
rpc::Task<Result<base::Rope>> AuthService::log_in(Call& call, std::string user,
                                                  std::string password) {
  if (!call.context.node.view_is_linearizable()) CO_TRY(co_await call.read_barrier());
  for (;;) {
    const std::uint64_t checked_revision = call.lane.users().revision();
    CO_TRY(co_await check_password(call, user, password));
    const auto propose = [&](auto resume) {
      const base::SharedBytes entry(
          base::to_proto(auth::AuthenticateRequest{user, {}, tokens_.new_simple_part()}));
      call.lane.write(call.info(), std::ssize(entry.view()),
                      {RequestKind::kAuthenticate, entry, call.info().deadline_ns, std::move(resume)},
                      WritePurpose::kMaintenance);
    };
    CO_TRY_ASSIGN(base::Rope response, co_await call.lane.wait_for<base::Rope>(propose));
    if (call.lane.users().revision() != checked_revision) {
      call.context.logger.info("revision when password checked became stale; retrying");
      continue;
    }
    if (tokens_.are_simple()) co_return response;
    CO_TRY_ASSIGN(std::string token, tokens_.sign(user, checked_revision));
    response.append(base::to_proto(client::AuthenticateResponse{{}, std::move(token)}));
    co_return response;
  }
}

// An unknown user has a hash checked, too. Otherwise the time would show which users exist.
rpc::Task<Status> AuthService::check_password(Call& call, const std::string& user,
                                              const std::string& password) {
  const auth::View& users = call.lane.users();
  if (!users.enabled()) co_return fail(Errc::kAuthNotEnabled);
  const auth::UserView* const known = users.find_user(user);
  Status checked = fail(Errc::kNoPasswordUser);
  if (known == nullptr || !known->no_password) {
    const std::string& hash = known != nullptr ? known->password_hash : passwords_.nobodys_hash();
    checked = co_await passwords_.check(call.info(), {user, password, hash}, call.lane.loop());
  }
  if (checked) co_return checked;
  base::Logger& logger = call.context.logger;
  const Error& error = checked.error();
  if (error.code == Errc::kAuthFailed) logger.info("invalid password", {{"user-name", user}});
  if (error.code == Errc::kAuthFailed || error.code == Errc::kNoPasswordUser)
    logger.warn("invalid authentication was requested", {{"user", user}, {"error", text_of(error)}});
  co_return checked;
}

// A user without a password has none in the log either, whatever was sent.
rpc::Task<Reply> AuthService::user_add(Call& call) {
  CO_TRY_ASSIGN(auto request, call.decode<auth::UserAddRequest>());
  CO_TRY(call.admit());
  std::string hash;
  if (!request.options || !request.options->no_password) {
    CO_TRY_ASSIGN(hash, co_await hash_for_admin(call, request.password));
    request.hashed_password = hash;
  }
  request.password = {};
  const base::SharedBytes entry(base::to_proto(request));
  co_return measured_reply(call, co_await call.propose({RequestKind::kAuthUserAdd, entry}));
}

// Without a password, the request's hash is kept. So etcd lets an admin set one from elsewhere.
rpc::Task<Reply> AuthService::user_change_password(Call& call) {
  CO_TRY_ASSIGN(auto request, call.decode<auth::UserChangePasswordRequest>());
  CO_TRY(call.admit());
  std::string hash;
  if (!request.password.empty()) {
    CO_TRY_ASSIGN(hash, co_await hash_for_admin(call, request.password));
    request = {request.name, {}, hash};
  }
  const base::SharedBytes entry(base::to_proto(request));
  co_return measured_reply(call,
                           co_await call.propose({RequestKind::kAuthUserChangePassword, entry}));
}

// The caller may just have become an admin through another member.
rpc::Task<Result<std::string>> AuthService::hash_for_admin(Call& call, std::string_view password) {
  if (!call.callers.check_admin(call.info())) {
    CO_TRY(co_await call.read_barrier());
    CO_TRY(call.callers.check_admin(call.info()));
  }
  CO_TRY_ASSIGN(const std::string hash,
                co_await passwords_.hash(std::string(password), call.lane.loop()));
  co_return base::base64_encode(hash);
}

}  // namespace etcd::api
