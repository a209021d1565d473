// The field lists (base/proto_fields.h) of the requests in request.h and the records in records.h.
#pragma once

#include "auth/records.h"
#include "auth/request.h"
#include "base/field_list.h"

namespace etcd::auth {

using base::Is;

void each_field(Is<UserOptions> auto& m, auto&& visit) {
  visit(1, "no_password", m.no_password);
}

void each_field(Is<Permission, PermissionGrant> auto& m, auto&& visit) {
  visit(1, "permType", m.type);
  visit.bytes(2, "key", m.key);
  visit.bytes(3, "range_end", m.range_end);
}

void each_field(Is<User> auto& m, auto&& visit) {
  visit.bytes(1, "name", m.name);
  visit.bytes(2, "password", m.password_hash);
  visit(3, "roles", m.roles);
  visit(4, "options", m.options);
}

void each_field(Is<Role> auto& m, auto&& visit) {
  visit.bytes(1, "name", m.name);
  visit(2, "keyPermission", m.permissions);
}

void each_field(
    Is<EnableRequest, DisableRequest, StatusRequest, UserListRequest, RoleListRequest> auto&,
    auto&&) {}

void each_field(Is<AuthenticateRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "password", m.password);
  visit(3, "simple_token", m.simple_token);
}

void each_field(Is<UserAddRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "password", m.password);
  visit(3, "options", m.options);
  visit(4, "hashedPassword", m.hashed_password);
}

void each_field(Is<UserDeleteRequest, UserGetRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
}

void each_field(Is<UserChangePasswordRequest> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "password", m.password);
  visit(3, "hashedPassword", m.hashed_password);
}

void each_field(Is<UserGrantRoleRequest, UserRevokeRoleRequest> auto& m, auto&& visit) {
  visit(1, "user", m.user);
  visit(2, "role", m.role);
}

void each_field(Is<RoleAddRequest, RoleDeleteRequest, RoleGetRequest> auto& m, auto&& visit) {
  visit(1, "role", m.role);
}

void each_field(Is<RoleGrantPermissionRequest> auto& m, auto&& visit) {
  visit(1, "name", m.role);
  visit(2, "perm", m.permission);
}

void each_field(Is<RoleRevokePermissionRequest> auto& m, auto&& visit) {
  visit(1, "role", m.role);
  visit.bytes(2, "key", m.key);
  visit.bytes(3, "range_end", m.range_end);
}

// Calls visit(number, request) with an empty request for each field of InternalRaftRequest.
void each_request(auto&& visit) {
  visit(1000U, EnableRequest());
  visit(1011U, DisableRequest());
  visit(1012U, AuthenticateRequest());
  visit(1013U, StatusRequest());
  visit(1100U, UserAddRequest());
  visit(1101U, UserDeleteRequest());
  visit(1102U, UserGetRequest());
  visit(1103U, UserChangePasswordRequest());
  visit(1104U, UserGrantRoleRequest());
  visit(1105U, UserRevokeRoleRequest());
  visit(1106U, UserListRequest());
  visit(1107U, RoleListRequest());
  visit(1200U, RoleAddRequest());
  visit(1201U, RoleDeleteRequest());
  visit(1202U, RoleGetRequest());
  visit(1203U, RoleGrantPermissionRequest());
  visit(1204U, RoleRevokePermissionRequest());
}

}  // namespace etcd::auth
