// The seam through which a member reaches the peer ports of the others. A process implements it
// with HTTP, and the simulator with its network.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::node {

struct PeerRequest {
  std::vector<std::string> urls;  // They belong to one member, and are tried until one answers.
  std::string method = "GET";
  std::string target = {};
  std::vector<std::pair<std::string, std::string>> fields = {};  // Further header fields.
  std::string body = {};
  ClusterId cluster = {};  // If it is not 0, the request names its sender as raft's requests do.
  MemberId sender = {};
  std::chrono::nanoseconds timeout = std::chrono::seconds(2);  // It applies to each URL.
};

struct PeerResponse {
  int status = 0;
  std::string body = {};
  ClusterId cluster = {};  // It is 0 if the response has no X-Etcd-Cluster-ID.
};

// Does not block. `done` runs later, on any thread, unless the process stops first. A request may
// arrive more than once.
using AskPeer =
    std::function<void(PeerRequest request, std::function<void(Result<PeerResponse>)> done)>;

}  // namespace etcd::node
