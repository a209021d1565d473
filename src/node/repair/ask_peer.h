// The seam through which repairs reach the peer ports of other members. The server implements it
// with HTTP, and the simulator with its network.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::node {

struct PeerRequest {
  std::vector<std::string> urls;  // They belong to one member, and are tried until one answers.
  std::string method = "GET";
  std::string target = {};
  std::string body = {};
  ClusterId cluster = {};  // If it is not 0, the request names its sender as raft's requests do.
  MemberId sender = {};
  std::chrono::nanoseconds timeout = std::chrono::seconds(2);  // It applies to each URL.
};

struct PeerResponse {
  int status = 0;
  ClusterId cluster = {};  // It is 0 if the response has no X-Etcd-Cluster-ID.
  std::string body = {};
};

// Does not block. `done` runs later, on any thread, unless the process stops first. A request may
// arrive more than once.
using AskPeer =
    std::function<void(PeerRequest request, std::function<void(Result<PeerResponse>)> done)>;

}  // namespace etcd::node
