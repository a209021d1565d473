// Checks the names and addresses that users type. They go into paths, certificates, settings and
// printed commands, so only harmless characters pass. Pure. Errors: kInvalid.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::pki {

// The common name of all members' certificates. The peer port accepts no other.
inline constexpr std::string_view kMemberCommonName = "etcd-member";
// The common name, and so the user, of the certificate with which etcdctl runs on a host.
inline constexpr std::string_view kOperatorName = "root";

Status check_name(std::string_view name);

struct Host {
  std::string name;
  // DNS names, and IP addresses without brackets. The member advertises the first.
  std::vector<std::string> addresses;
};

// Reads NAME=ADDRESS or NAME=ADDRESS,ADDRESS...
Result<Host> parse_host(std::string_view text);

// Puts an IPv6 address in brackets.
std::string bracketed(const std::string& address);

}  // namespace etcd::pki
