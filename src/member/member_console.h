// MemberConsole: the console as a member serves it. Its calls and pages go to this member's own
// API, with the address and the token of the browser. It shows values over HTTP, so it is switched
// off together with the JSON gateway.
//
// Owner: the server. It is immutable, so all loops share it.
#pragma once

#include "api/api.h"
#include "console/console.h"
#include "member/settings.h"

namespace etcd::member {

class MemberConsole final : private console::Host {
 public:
  // `api` must outlive it.
  MemberConsole(const Config& config, api::Api& api);

  // Returns a handler that serves the console, and leaves all other paths to `pages`.
  rpc::HttpHandler before(rpc::HttpHandler pages) const;

 private:
  std::string describe() const override { return R"({"program":"etcd"})"; }
  Work call(std::string_view method, const rpc::HttpRequest& request, const rpc::LocalClient& local,
            OnResponse done) override;
  Work read_page(const console::Page& page, const rpc::HttpRequest& request, OnPage done) override;

  api::Api& api_;
  const bool has_gateway_;
  const console::Console console_;
};

}  // namespace etcd::member
