// ClusterHost: passes the console's reads on to the member in the parameter `member`, or else to
// any member, with the credentials of the session.
//
// A browser names a member by its id, so it cannot make etcdctl connect to anything else.
// Owner: `etcdctl console`, on the session's loop. Steps that block are jobs, which its main loop
// runs one at a time. The loop keeps serving the browser while a job waits.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "console/host.h"
#include "ctl/member_sampler.h"
#include "ctl/session.h"

namespace etcd::ctl {

class ClusterHost final : public console::Host {
 public:
  explicit ClusterHost(Session& session) : session_(session) {}

  // Finds the endpoint at which each member answers. It blocks, and fails if no endpoint gives the
  // list of members.
  cli::Outcome find_members();
  // Serves the loop until there is a job, and runs it. An interrupt of the loop ends it early.
  void run_next_job();

  std::string describe() const override;
  Work call(std::string_view method, const rpc::HttpRequest& request, const rpc::LocalClient& local,
            OnResponse done) override;
  Work read_page(const console::Page& page, const rpc::HttpRequest& request, OnPage done) override;
  void examine(OnPage done) override;

 private:
  struct PageRead;

  Answer<std::string> endpoint_of(const std::string& member) const;
  Answer<client::Client*> client_of(const std::string& member);
  Answer<client::Client*> any_client();
  Answer<client::Client*> client_at(const std::string& endpoint);
  void refresh_members_soon();
  void log_in_for(const std::shared_ptr<PageRead>& read);
  void download(PageRead& read);
  void finish(PageRead& read, const Status& end);
  void run_doctor();

  Session& session_;
  std::deque<base::UniqueFunction<void()>> jobs_;
  std::string sampled_members_;  // It has the ids and URLs that `sampler_` was opened with.
  std::optional<MemberSampler> sampler_;
  std::vector<MemberSample> samples_;
  std::chrono::steady_clock::time_point next_refresh_;
  std::map<std::string, std::unique_ptr<client::Client>> clients_;  // The keys are endpoints.
  std::map<std::string, std::string> tokens_;                       // The keys are endpoints.
  std::vector<OnPage> waiting_for_doctor_;
};

}  // namespace etcd::ctl
