// PeerScheme: a member with --join whose advertised peer URLs have changed between http and https
// registers the new ones, once after its start. Any other change needs `etcdctl member update`.
//
// Owner: the server. It runs on the thread of a Worker.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "node/node.h"
#include "node/stoppable_jobs.h"

namespace etcd::member {

class PeerScheme {
 public:
  // It must live until the node is closed and the worker is not stepped any more.
  PeerScheme(node::Node& node, node::Worker& worker, std::vector<std::string> advertised,
             base::Logger& logger)
      : node_(node), jobs_(worker), advertised_(std::move(advertised)), logger_(logger) {}

  void begin();

 private:
  void take_barrier(const Status& passed);
  void retry();

  node::Node& node_;
  node::StoppableJobs jobs_;
  std::vector<std::string> advertised_;
  base::Logger& logger_;
};

}  // namespace etcd::member
