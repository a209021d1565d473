#include "ctl/maintenance/every_endpoint.h"

namespace etcd::ctl {

Answer<std::vector<std::string>> chosen_endpoints(Session& session, bool of_cluster) {
  if (!of_cluster) return session.endpoints();
  const auto members = session.call(client::MemberListRequest{.linearizable = true});
  if (!members) {
    return cli::failed(
        cli::kExitError,
        "failed to fetch endpoints from etcd cluster member list: " + members.error().text);
  }
  std::vector<std::string> endpoints;
  for (const client::Member& member : members->members) {
    endpoints.insert(endpoints.end(), member.clientURLs.begin(), member.clientURLs.end());
  }
  return endpoints;
}

}  // namespace etcd::ctl
