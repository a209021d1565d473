// Collects the facts about a cluster: from the user's endpoints, and from the URLs that its members
// advertise. It needs no quorum. Without a login it still has the metrics.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ctl/session.h"
#include "doctor/facts.h"

namespace etcd::doctor {

struct CollectOptions {
  Duration interval = std::chrono::seconds(5);
  std::optional<Duration> timeout = {};  // For a member's answer. The default is --command-timeout.
  bool compares_hashes = false;
  std::vector<std::string> spare_endpoints = {};  // They are asked if none of the user's answers.
};

// Blocks for the interval, and for the timeouts of members that do not answer. Fails only if the
// session's flags are invalid or the loop is interrupted.
ctl::Answer<Facts> collect(ctl::Session& session, const CollectOptions& options);

}  // namespace etcd::doctor
