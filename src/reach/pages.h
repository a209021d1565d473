// Reads whole HTTP pages of a server, also from a port that speaks only gRPC.
#pragma once

#include <string>

#include "reach/connector.h"
#include "reach/page_call.h"

namespace etcd::reach {

inline constexpr std::size_t kMaxPageBytes = std::size_t{32} << 20;

// Adds to a server's error what the user has to do, if it is due to the login.
std::string with_login_hint(std::string error);

// Blocks until the page is complete. The detail of an error is its reason.
Result<Page> get_page(client::Client& client, const PageRequest& request);
// The same with a new client for `endpoint`. Waits for a server that is starting.
Result<Page> get_page(Connector& connector, const std::string& endpoint,
                      const PageRequest& request);

// Any status but 200 becomes an error with the server's text.
Result<std::string> body_of(Result<Page> page);

}  // namespace etcd::reach
