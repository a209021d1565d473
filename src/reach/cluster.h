// Cluster: lists the members of a cluster, asks each for its status, and reads their pages.
//
// It asks the user's endpoints as well as the URLs that members advertise, and assigns each
// response by the member id in it. So a member is found behind a port-forward, and an advertised
// URL such as localhost:2379 cannot make one member appear as another. An advertised URL that
// answers is preferred, because the user's endpoint may be a load balancer.
// Owner: one command. It keeps one client, and so one login, for each endpoint.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "reach/connector.h"

namespace etcd::reach {

// The status of one member at one time.
struct MemberSample {
  std::uint64_t id = 0;
  std::string name;
  std::optional<client::StatusResponse> status = {};
  std::string error = "no answer";   // It says why there is no status.
  bool is_denied = false;            // The member has refused the status to this user.
  std::string endpoint = {};         // The status came from there.
  client::Client* client = nullptr;  // It is set with the status, and belongs to the Cluster.
  base::Duration took = {};
  std::int64_t at_ns = 0;

  // Fails unless the member has answered, and has the pages of etcd++.
  Status check_has_pages() const;
};

struct MemberPage {
  std::uint64_t id = 0;
  std::string name;
  bool is_go = false;     // Go's etcd does not have the page.
  std::string body = {};  // empty if there is an error
  std::string error = {};
};

class Cluster {
 public:
  explicit Cluster(Connector& connector) : connector_(connector) {}

  // Reads the list of members from any_client(). It needs no quorum.
  cli::Outcome list_members();
  const std::vector<client::Member>& members() const { return members_; }

  // Asks each listed member for its status. Waits until all have answered, but at most `timeout`.
  const std::vector<MemberSample>& sample(base::Duration timeout);
  // The last samples, sorted by name. Members that have never started are left out.
  const std::vector<MemberSample>& samples() const { return samples_; }
  // Until the next sample(), the member that `client` reaches counts as not answering.
  void note_silence(const client::Client& client, const std::string& error);

  // Reads one of etcd++'s own pages from all sampled members at once.
  std::vector<MemberPage> read_pages(const std::string& target, base::Duration timeout);

  // Returns the client of a sampled voter, if possible of one that has a leader. Without any, it
  // returns that of the user's endpoints, and blocks for its first login.
  Answer<client::Client*> any_client();

 private:
  struct Round;

  Answer<client::Client*> client_at(const std::string& endpoint);
  void ask(const std::shared_ptr<Round>& round, const std::string& endpoint,
           base::Duration timeout);

  Connector& connector_;
  std::vector<client::Member> members_;
  std::vector<MemberSample> samples_;
  // The keys of both are endpoints.
  std::map<std::string, std::unique_ptr<client::Client>> clients_;
  std::map<std::string, std::unique_ptr<client::Client>> anonymous_clients_;
};

}  // namespace etcd::reach
