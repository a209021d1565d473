#include "ctl/users/role_text.h"

#include "cli/terminal.h"
#include "ctl/answers.h"

namespace etcd::ctl {

namespace {

using client::Permission;
using client::PermissionType;

std::string range_text(const Permission& permission) {
  if (permission.range_end.empty()) return permission.key;
  std::string text = "[" + permission.key + ", ";
  text += permission.range_end == client::kToTheEnd ? "<open ended>" : permission.range_end + ")";
  const bool is_prefix =
      !permission.key.empty() && client::end_of_prefix(permission.key) == permission.range_end;
  return is_prefix ? text + " (prefix " + permission.key + ")" : text;
}

void print_part(const Session& session, std::string_view heading, PermissionType kind,
                const std::vector<Permission>& permissions) {
  cli::print_line(heading);
  for (const Permission& permission : permissions) {
    if (permission.permType != kind && permission.permType != PermissionType::kReadWrite) continue;
    session.print_bytes_line("\t" + range_text(permission));
  }
}

const char* name_of(PermissionType type) {
  return type == PermissionType::kRead    ? "READ"
         : type == PermissionType::kWrite ? "WRITE"
                                          : "READWRITE";
}

}  // namespace

void show_role(const Session& session, const std::string& name,
               const client::AuthRoleGetResponse& role) {
  const auto print_simple = [&] {
    cli::print_line("Role " + cli::listed_name(name));
    // The role root has all permissions, which are not listed in the response.
    if (name == "root" && role.perm.empty()) {
      return cli::print("KV Read:\n\t[, <open ended>\nKV Write:\n\t[, <open ended>\n");
    }
    print_part(session, "KV Read:", PermissionType::kRead, role.perm);
    print_part(session, "KV Write:", PermissionType::kWrite, role.perm);
  };
  const auto print_fields = [&] {
    for (const Permission& permission : role.perm) {
      cli::print(cli::field("PermType", std::string(" ") + name_of(permission.permType)) +
                 cli::quoted_field("Key", permission.key) +
                 cli::quoted_field("RangeEnd", permission.range_end));
    }
  };
  show(session, role, {.simple = print_simple, .fields = print_fields});
}

}  // namespace etcd::ctl
