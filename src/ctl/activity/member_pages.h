// MemberPages: reads one of etcd++'s own HTTP pages from every member of a cluster.
//
// Only the member that took a request knows its client, so no single member has the whole picture.
// Owner: one command.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "ctl/member_sampler.h"
#include "ctl/session.h"

namespace etcd::ctl {

struct MemberPage {
  std::uint64_t id = 0;
  std::string name;
  bool is_go = false;     // Go's etcd does not have the page.
  std::string body = {};  // empty if there is an error
  std::string error = {};
};

class MemberPages {
 public:
  explicit MemberPages(Session& session) : session_(session) {}

  // Asks each member at the endpoint at which it answered for its sample. It logs in once for each
  // member, and again if the token is refused.
  std::vector<MemberPage> read(const std::vector<MemberSample>& samples, const std::string& target,
                               base::Duration timeout);

 private:
  Result<std::string> read_one(const std::string& endpoint, const std::string& target,
                               base::Duration timeout);

  Session& session_;
  std::map<std::string, std::string> tokens_;  // by endpoint
};

}  // namespace etcd::ctl
