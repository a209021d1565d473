// The requests of the Auth service, decoded from protobuf: by the api from clients, by apply from the log.
//
// Every struct is a set of views into the bytes that it was decoded from. Malformed bytes and strings that are not UTF-8
// give kInvalid. Passwords: only what the api receives has one; what it proposes has the hash instead (encode below).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "auth/records.h"
#include "base/result.h"

namespace etcd::auth {

struct EnableRequest {};
struct DisableRequest {};
struct StatusRequest {};

// The log's InternalAuthenticateRequest. A client sends client::AuthenticateRequest, which has no token.
struct AuthenticateRequest {
  std::string_view name;
  std::string_view password;      // never in the log
  std::string_view simple_token;  // only in the log: the random part of the token; empty if tokens are signed
};

struct UserAddRequest {
  std::string_view name;
  std::string_view password;
  std::optional<UserOptions> options;
  std::string_view hashed_password;  // base64 of bcrypt's text
};

struct UserDeleteRequest {
  std::string_view name;
};

struct UserGetRequest {
  std::string_view name;
};

struct UserChangePasswordRequest {
  std::string_view name;
  std::string_view password;
  std::string_view hashed_password;  // as above
};

struct UserGrantRoleRequest {
  std::string_view user;
  std::string_view role;
};

struct UserRevokeRoleRequest {
  std::string_view user;
  std::string_view role;
};

struct UserListRequest {};
struct RoleListRequest {};

struct RoleAddRequest {
  std::string_view role;
};

struct RoleDeleteRequest {
  std::string_view role;
};

struct RoleGetRequest {
  std::string_view role;
};

struct PermissionGrant {
  PermissionType type = PermissionType::kRead;
  std::string_view key;
  std::string_view range_end;
};

struct RoleGrantPermissionRequest {
  using Grant = PermissionGrant;
  std::string_view role;
  std::optional<PermissionGrant> permission;
};

struct RoleRevokePermissionRequest {
  std::string_view role;
  std::string_view key;
  std::string_view range_end;
};

using Request =
    std::variant<EnableRequest, DisableRequest, StatusRequest, AuthenticateRequest, UserAddRequest, UserDeleteRequest,
                 UserGetRequest, UserChangePasswordRequest, UserGrantRoleRequest, UserRevokeRoleRequest,
                 UserListRequest, RoleListRequest, RoleAddRequest, RoleDeleteRequest, RoleGetRequest,
                 RoleGrantPermissionRequest, RoleRevokePermissionRequest>;

// Decodes the request in field `number` of InternalRaftRequest; kUnsupported for other fields.
Result<Request> decode_request(std::uint32_t number, std::string_view bytes);
// Encodes it as Go does. A request for the log must have the hash in place of the password.
std::string encode(const Request& request);

}  // namespace etcd::auth
