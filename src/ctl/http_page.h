// Reads one of a server's HTTP pages.
#pragma once

#include <string>

#include "ctl/session.h"

namespace etcd::ctl {

struct Page {
  int status = 0;
  std::string body;
};

// Asks for ENDPOINT/TARGET, with the flags' TLS files and `token` if there is one. The detail of an
// error is its reason. Waits for a server that is starting.
Result<Page> get_page(Session& session, const std::string& endpoint, const std::string& target,
                      const std::string& token = {});

// The body of ENDPOINT/TARGET, or a failure with the server's text. Sends the token of --token or
// --user, if there is one.
Answer<std::string> read_page(Session& session, const std::string& endpoint,
                              const std::string& target);

}  // namespace etcd::ctl
