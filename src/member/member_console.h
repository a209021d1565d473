// MemberConsole: the console as a member serves it. Its calls and pages go to this member's own
// API, with the address and the login of the browser. It shows values over HTTP, so it is switched
// off together with the JSON gateway.
//
// Owner: the server. All loops share it.
#pragma once

#include <vector>

#include "api/api.h"
#include "console/console.h"
#include "console/logins.h"
#include "member/settings.h"

namespace etcd::member {

class MemberConsole final : private console::Host {
 public:
  // `api` and the loops of the client ports must outlive it.
  MemberConsole(const Config& config, api::Api& api, std::vector<rpc::Loop*> loops);

  // Returns a handler that serves the console, and leaves all other paths to `pages`.
  rpc::HttpHandler before(rpc::HttpHandler pages) const;

 private:
  std::string describe() const override { return R"({"program":"etcd"})"; }
  Work call(std::string_view method, const rpc::HttpRequest& request, const rpc::LocalClient& local,
            OnResponse done) override;
  Work read_page(const console::Page& page, const rpc::HttpRequest& request, OnPage done) override;
  rpc::Loop& loop() const override;
  std::unique_ptr<Stream> watch(const rpc::HttpRequest& request, const rpc::LocalClient& local,
                                StreamEvents events) override;
  Work examine(const rpc::HttpRequest& request, const rpc::LocalClient& local,
               OnPage done) override;
  void log_out(const rpc::HttpRequest& request) override;

  std::unique_ptr<rpc::LocalCall> make_call(std::string_view method,
                                            const rpc::HttpRequest& request,
                                            const rpc::LocalClient& local,
                                            rpc::LocalCallEvents events) const;

  api::Api& api_;
  const std::vector<rpc::Loop*> loops_;
  console::Logins logins_;
  const bool has_gateway_;
  const console::Console console_;
};

}  // namespace etcd::member
