// WatchService: etcd's Watch service. Each stream is a WatchSession on the hub of its loop.
#pragma once

#include <map>
#include <string>

#include "api/admission/gate.h"
#include "api/admission/open_streams.h"
#include "api/calls/methods.h"
#include "api/context.h"
#include "api/watch/watch_session.h"
#include "rpc/service.h"

namespace etcd::api {

class WatchService {
 public:
  // All must outlive it. Before the loops run.
  WatchService(Context& context, Gate& gate, Callers& callers, ReadPermits& permits);

  void register_methods(Methods& methods);
  void watch(rpc::StreamCall call);
  // Makes the JSON of /debug/watches, and calls `done` with it on one of the loops. Any thread.
  void report(base::UniqueFunction<void(std::string)> done);
  // The node is stopping: ends all streams. Any thread.
  void stop() { streams_.stop(); }

 private:
  Context& context_;
  Gate& gate_;
  ReadPermits& permits_;
  OpenStreams streams_;
  std::map<const Lane*, WatchLane> lanes_;
};

}  // namespace etcd::api
