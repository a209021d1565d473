// Reads one of a server's HTTP pages.
#pragma once

#include <chrono>
#include <string>

#include "ctl/session.h"

namespace etcd::ctl {

struct Page {
  int status = 0;
  std::string body;
};

struct PageOptions {
  std::string token = {};
  base::Duration timeout = std::chrono::seconds(10);
};

// Asks for ENDPOINT/TARGET, with the flags' TLS files. The detail of an error is its reason. Waits
// for a server that is starting.
Result<Page> get_page(Session& session, const std::string& endpoint, const std::string& target,
                      const PageOptions& options = {});

// The body of ENDPOINT/TARGET, or a failure with the server's text. Sends the token of --token or
// --user, if there is one.
Answer<std::string> read_page(Session& session, const std::string& endpoint,
                              const std::string& target);

}  // namespace etcd::ctl
