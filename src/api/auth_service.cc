#include "api/auth_service.h"

#include <memory>
#include <utility>

#include "api/enum_checks.h"
#include "api/errors.h"
#include "api/write_cost.h"
#include "auth/request.h"
#include "base/base64.h"

namespace etcd::api {

namespace {

constexpr const char* kAuthService = "etcdserverpb.Auth";

using node::RequestKind;

}  // namespace

void AuthService::register_methods(Methods& methods) {
  methods.add(kAuthService, "Authenticate", Rule::kAnybody,
              [this](rpc::UnaryCall call) { authenticate(std::move(call)); });
  methods.add(kAuthService, "UserAdd", Rule::kByLog,
              [this](rpc::UnaryCall call) { user_add(std::move(call)); });
  methods.add(kAuthService, "UserChangePassword", Rule::kByLog,
              [this](rpc::UnaryCall call) { user_change_password(std::move(call)); });

  // The names are those that etcd's metrics know.
  add(methods, "AuthStatus", Rule::kAnybody, {RequestKind::kAuthStatus, "AuthStatus"});
  const auto add_by_log = [&](const char* method, RequestKind kind, const char* name) { add(methods, method, Rule::kByLog, {kind, name}); };
  add_by_log("AuthEnable", RequestKind::kAuthEnable, "AuthEnable");
  add_by_log("AuthDisable", RequestKind::kAuthDisable, "AuthDisable");
  add_by_log("UserGet", RequestKind::kAuthUserGet, "AuthUserGet");
  add_by_log("UserList", RequestKind::kAuthUserList, "AuthUserList");
  add_by_log("UserDelete", RequestKind::kAuthUserDelete, "AuthUserDelete");
  add_by_log("UserGrantRole", RequestKind::kAuthUserGrantRole, "AuthUserGrantRole");
  add_by_log("UserRevokeRole", RequestKind::kAuthUserRevokeRole, "AuthUserRevokeRole");
  add_by_log("RoleAdd", RequestKind::kAuthRoleAdd, "AuthRoleAdd");
  add_by_log("RoleGet", RequestKind::kAuthRoleGet, "AuthRoleGet");
  add_by_log("RoleList", RequestKind::kAuthRoleList, "AuthRoleList");
  add_by_log("RoleDelete", RequestKind::kAuthRoleDelete, "AuthRoleDelete");
  add_by_log("RoleGrantPermission", RequestKind::kAuthRoleGrantPermission, "AuthRoleGrantPermission");
  add_by_log("RoleRevokePermission", RequestKind::kAuthRoleRevokePermission, "AuthRoleRevokePermission");
}

// The state machine must be able to read what is proposed.
void AuthService::add(Methods& methods, const char* method, Rule rule, const Kind& kind) {
  methods.add(kAuthService, method, rule, [this, kind](rpc::UnaryCall call) {
    const auto decoded = auth::decode_request(static_cast<std::uint32_t>(kind.kind), call.request().view());
    if (!decoded) return parts_.replies.refuse(std::move(call), malformed_request(decoded.error()));
    if (!admit(call)) return;
    if (auto refused = refuse_unknown_values(*decoded))
      return parts_.replies.refuse(std::move(call), std::move(*refused));
    base::SharedBytes bytes = call.request();
    propose(std::move(call), kind, std::move(bytes));
  });
}

bool AuthService::admit(rpc::UnaryCall& call) {
  const Status admitted = parts_.gate.admit_unary(call.info(), ForLearner::kRefused);
  if (!admitted) parts_.replies.refuse(std::move(call), admitted.error());
  return admitted.has_value();
}

void AuthService::authenticate(rpc::UnaryCall call) {
  const auto request = auth::decode_authenticate(call.request().view());
  if (!request) return parts_.replies.refuse(std::move(call), malformed_request(request.error()));
  if (const Status admitted = parts_.gate.admit_unary(call.info(), ForLearner::kAllowed); !admitted)
    return parts_.replies.refuse(std::move(call), admitted.error());
  const Login::Parts parts{parts_.context, parts_.replies, parts_.passwords, parts_.tokens};
  std::make_shared<Login>(parts, std::string(request->name), std::string(request->password), std::move(call))->start();
}

// A user without a password has none in the log either, whatever was sent.
void AuthService::user_add(rpc::UnaryCall call) {
  const auto request = auth::decode_user_add(call.request().view());
  if (!request) return parts_.replies.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  constexpr Kind kKind{RequestKind::kAuthUserAdd, "AuthUserAdd"};
  if (request->options && request->options->no_password) {
    auth::UserAddRequest proposed = *request;
    proposed.password = {};
    base::SharedBytes bytes(auth::encode(proposed));
    return propose(std::move(call), kKind, std::move(bytes));
  }
  propose_hashed(std::move(call), kKind, auth::decode_user_add);
}

// Without a password a hash is taken as it comes: so etcd lets one be set that was made elsewhere.
void AuthService::user_change_password(rpc::UnaryCall call) {
  const auto request = auth::decode_user_change_password(call.request().view());
  if (!request) return parts_.replies.refuse(std::move(call), malformed_request(request.error()));
  if (!admit(call)) return;
  constexpr Kind kKind{RequestKind::kAuthUserChangePassword, "AuthUserChangePassword"};
  if (request->password.empty()) {
    base::SharedBytes bytes = call.request();
    return propose(std::move(call), kKind, std::move(bytes));
  }
  propose_hashed(std::move(call), kKind, auth::decode_user_change_password);
}

template <typename Request>
void AuthService::propose_hashed(rpc::UnaryCall call, const Kind& kind, Result<Request> (*decode)(std::string_view)) {
  for_admin(std::move(call), [this, kind, decode](rpc::UnaryCall admins) {
    std::string password(decode(admins.request().view())->password);
    auto done = [this, kind, decode, call = std::move(admins)](const Result<std::string>& hash) mutable {
      if (!hash) return parts_.replies.answer(std::move(call), RequestType::kOther, fail(hash.error()));
      const std::string hashed = base::base64_encode(*hash);
      Request proposed = *decode(call.request().view());
      proposed.password = {};
      proposed.hashed_password = hashed;
      base::SharedBytes bytes(auth::encode(proposed));
      propose(std::move(call), kind, std::move(bytes));
    };
    parts_.passwords.hash(std::move(password), parts_.context.lanes.here().loop(), std::move(done));
  });
}

// Who is none here may have become one at another member just now.
void AuthService::for_admin(rpc::UnaryCall call, base::UniqueFunction<void(rpc::UnaryCall)> next) {
  if (parts_.callers.check_admin(call.info())) return next(std::move(call));
  const rpc::CallInfo& info = call.info();
  parts_.context.lanes.here().read_barrier(
      info, [this, call = std::move(call), next = std::move(next)](const Status& barrier) mutable {
        const Status may = barrier ? parts_.callers.check_admin(call.info()) : barrier;
        may ? next(std::move(call))
            : parts_.replies.answer(std::move(call), RequestType::kOther, fail(may.error()));
      });
}

void AuthService::propose(rpc::UnaryCall call, const Kind& kind, base::SharedBytes request) {
  auto who = parts_.callers.identity(call.info());
  if (!who) return parts_.replies.refuse(std::move(call), who.error());
  const rpc::CallInfo& info = call.info();
  const std::int64_t cost = write_cost(request.size());
  base::RequestProgress* const progress = &call.progress();
  auto done = [this, name = kind.name, call = std::move(call)](Result<base::Rope> response) mutable {
    parts_.context.metrics.observe_auth(name, response.has_value(), parts_.replies.since_start_ns(call));
    parts_.replies.answer(std::move(call), RequestType::kOther, std::move(response));
  };
  parts_.context.lanes.here().write(info, cost,
                                    {.kind = kind.kind,
                                     .request = std::move(request),
                                     .deadline_ns = info.deadline_ns,
                                     .done = std::move(done),
                                     .who = std::move(*who),
                                     .progress = progress});
}

}  // namespace etcd::api
