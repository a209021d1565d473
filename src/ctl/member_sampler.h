// MemberSampler: asks all members of a cluster for their status, as often as its owner likes.
//
// It asks the user's endpoints as well as the URLs that members advertise, and assigns each
// response by the member id in it. So a member is found behind a port-forward, and an advertised
// URL such as localhost:2379 cannot make one member appear as another. An advertised URL that
// answers is preferred, because the user's endpoint may be a load balancer.
// Owner: one command.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ctl/session.h"

namespace etcd::ctl {

// The status of one member at one time.
struct MemberSample {
  std::uint64_t id = 0;
  std::string name;
  std::optional<client::StatusResponse> status = {};
  std::string error = {};     // It says why there is no status.
  std::string endpoint = {};  // The status came from there.
  base::Duration took = {};
  std::int64_t at_ns = 0;
};

class MemberSampler {
 public:
  // Reads the list of members. Members that have never started are left out.
  static Answer<MemberSampler> open(Session& session);
  static Answer<MemberSampler> open(Session& session, const std::vector<client::Member>& members);

  // Returns a sample of each member, sorted by name. Waits until all have answered, but at most
  // for `timeout`.
  std::vector<MemberSample> sample(base::Duration timeout);

 private:
  struct Source {
    std::string endpoint;
    std::vector<std::uint64_t> advertised_by = {};
    std::unique_ptr<client::Client> client = {};
  };
  struct Round;

  explicit MemberSampler(client::EventLoop& loop) : loop_(loop) {}
  Source& source_at(const std::string& endpoint);

  client::EventLoop& loop_;
  std::vector<MemberSample> members_;
  std::vector<Source> sources_;
};

}  // namespace etcd::ctl
