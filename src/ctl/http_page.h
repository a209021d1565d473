// Reads one of a server's HTTP pages, also from a port that speaks only gRPC.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "ctl/page_call.h"
#include "ctl/session.h"
#include "rpc/fetch.h"

namespace etcd::ctl {

using Page = rpc::Fetched;

inline constexpr std::size_t kMaxPageBytes = std::size_t{32} << 20;

struct PageOptions {
  std::string token = {};
  base::Duration timeout = std::chrono::seconds(10);
};

// Adds to a server's error what the user has to do, if it is due to the login.
std::string with_login_hint(std::string error);

// Returns the token for PageOptions, after a login if that is needed. It is empty without --token
// and --user.
Answer<std::string> token_for(Session& session, const std::string& endpoint);

// Starts a request for ENDPOINT/TARGET on the session's loop. A timeout of 0 means none.
Result<std::unique_ptr<PageCall>> start_page(Session& session, const std::string& endpoint,
                                             const std::string& target, const PageOptions& options,
                                             rpc::ClientEvents events);

// Asks for ENDPOINT/TARGET, with the flags' TLS files. The detail of an error is its reason. Waits
// for a server that is starting.
Result<Page> get_page(Session& session, const std::string& endpoint, const std::string& target,
                      const PageOptions& options = {});

// The body of ENDPOINT/TARGET, or a failure with the server's text. Sends the token of --token or
// --user, if there is one.
Answer<std::string> read_page(Session& session, const std::string& endpoint,
                              const std::string& target);

}  // namespace etcd::ctl
