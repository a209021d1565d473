// Shared: what all parts of this room use. Owner: Peers; it outlives them.
#pragma once

#include <cstdint>
#include <functional>

#include "base/log.h"
#include "base/unique_function.h"
#include "peer/identity.h"
#include "peer/network.h"
#include "peer/peer_metrics.h"
#include "raft/input.h"
#include "raft/message.h"
#include "rpc/options.h"

namespace etcd::peer {

// Called on the loop's thread.
struct Outlets {
  std::function<void(raft::Message)> deliver;  // to raft
  std::function<void(MemberId)> unreachable;   // the last message to it has probably not arrived
  std::function<void(MemberId)> gone;          // its process has ended
  std::function<void(raft::ReportSnapshot)> snapshot_sent;
  std::function<void()> stop;  // this member is no longer part of the cluster
  // Runs a job that reads or writes files on another thread, in order.
  std::function<void(base::UniqueFunction<void()>)> read_files_apart;
  // It is called when a db that is being sent turns out to be damaged.
  std::function<void(const Error&)> on_damage = [](const Error&) {};
};

struct Shared {
  Network& network;
  Identity identity;
  Outlets outlets;
  base::Logger& logger;
  PeerMetrics metrics;
  std::int64_t silence_ns = 5 * rpc::kSecond;  // a stream that is silent for so long is broken
  bool is_replica = false;
};

}  // namespace etcd::peer
