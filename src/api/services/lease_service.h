// LeaseService: etcd's Lease service. Grants and revocations go through the log. Renewals and
// questions go to the leader's lessor, those of one loop together (LeaderLeases).
#pragma once

#include "api/admission/open_streams.h"
#include "api/calls/methods.h"

namespace etcd::api {

class LeaseService {
 public:
  // All must outlive it.
  LeaseService(Context& context, Gate& gate, Callers& callers)
      : context_(context), gate_(gate), callers_(callers) {}

  void register_methods(Methods& methods);
  // Ends the keep-alive streams; any thread.
  void stop() { streams_.stop(); }

 private:
  void keep_alive(rpc::StreamCall call);

  Context& context_;
  Gate& gate_;
  Callers& callers_;
  OpenStreams streams_;
};

}  // namespace etcd::api
