#include "proxy/endpoint_sync.h"

#include <algorithm>
#include <string>
#include <vector>

namespace etcd::proxy {

EndpointSync::EndpointSync(Upstream& upstream, std::chrono::nanoseconds interval, base::Logger& log)
    : upstream_(upstream), interval_(interval), log_(log) {
  if (interval_.count() > 0) start_timer(upstream_.loop(), timer_, interval_);
}

void EndpointSync::list_members() {
  upstream_.ask<client::MemberListResponse>(client::MemberListRequest::kMethod,
                                            client::MemberListRequest(), std::chrono::seconds(5),
                                            [this](const auto& list) {
                                              start_timer(upstream_.loop(), timer_, interval_);
                                              if (list) use(*list);
                                            });
}

void EndpointSync::use(const client::MemberListResponse& list) {
  std::vector<std::string> endpoints;
  for (const client::Member& member : list.members) {
    if (member.isLearner) continue;
    endpoints.insert(endpoints.end(), member.clientURLs.begin(), member.clientURLs.end());
  }
  std::ranges::sort(endpoints);
  if (endpoints.empty() || !upstream_.members().use_endpoints(endpoints)) return;
  log_.info("the cluster's endpoints have changed", {{"endpoints", endpoints}});
}

}  // namespace etcd::proxy
