// /debug/clients: what each client has used of this member, the busiest prefixes and keys, and the
// certificates. docs/internals/pages.md describes its JSON.
#pragma once

#include <cstddef>
#include <string>

#include "api/context.h"
#include "rpc/server.h"

namespace etcd::api {

// Each list of the page has the busiest rows, and no more than this.
inline constexpr std::size_t kMaxRowsOfClientsPage = 100;

// Any thread. `server` serves the clients.
std::string clients_json(const Context& context, const rpc::Server& server);

}  // namespace etcd::api
