// Prints a role, for `role get` and `user get --detail`.
#pragma once

#include <string>

#include "client/messages.h"
#include "ctl/session.h"

namespace etcd::ctl {

void show_role(const Session& session, const std::string& name,
               const client::AuthRoleGetResponse& role);

}  // namespace etcd::ctl
