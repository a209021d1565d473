// ClusterHost: passes the console's reads on to the member in the parameter `member`, or else to
// any member, with the credentials of the session.
//
// A browser names a member by its id, so it cannot make etcdctl connect to anything else.
// Owner: `etcdctl console`, on the session's loop. Steps that block are jobs, which its main loop
// runs one at a time. The loop keeps serving the browser while a job waits.
#pragma once

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "client/core.h"
#include "console/host.h"
#include "ctl/session.h"
#include "reach/cluster.h"

namespace etcd::ctl {

class ClusterHost final : public console::Host {
 public:
  explicit ClusterHost(Session& session) : session_(session), cluster_(session) {}

  // Finds the endpoint at which each member answers. It blocks, and fails if no endpoint gives the
  // list of members.
  cli::Outcome find_members();
  // Serves the loop until there is a job, and runs it. An interrupt of the loop ends it early.
  void run_next_job();

  std::string describe() const override;
  Work call(std::string_view method, const rpc::HttpRequest& request, const rpc::LocalClient& local,
            OnResponse done) override;
  Work read_page(const console::Page& page, const rpc::HttpRequest& request, OnPage done) override;
  rpc::Loop& loop() const override { return session_.loop().inner(); }
  std::unique_ptr<Stream> watch(const rpc::HttpRequest& request, const rpc::LocalClient& local,
                                StreamEvents events) override;
  Work examine(const rpc::HttpRequest& request, const rpc::LocalClient& local,
               OnPage done) override;

 private:
  Answer<client::Client*> client_of(const std::string& member) const;
  // Returns null if it has ended the call already.
  std::shared_ptr<client::Exchange> start(std::string_view method, const rpc::HttpRequest& request,
                                          StreamEvents events);
  void refresh_members_soon();
  void run_doctor();

  Session& session_;
  reach::Cluster cluster_;
  std::deque<base::UniqueFunction<void()>> jobs_;
  std::chrono::steady_clock::time_point next_refresh_;
  std::vector<OnPage> waiting_for_doctor_;
};

}  // namespace etcd::ctl
