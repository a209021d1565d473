// ElectionService: v3electionpb.Election. The oldest key under the election's name leads, and its
// value is what the leader proclaims.
#pragma once

#include "api/admission/open_streams.h"
#include "api/auth/read_permit.h"
#include "api/calls/methods.h"
#include "api/requests/recorder.h"

namespace etcd::api {

class ElectionService {
 public:
  // All must outlive it.
  ElectionService(Context& context, Gate& gate, Callers& callers, ReadPermits& permits,
                  Recorder& recorder)
      : context_(context), gate_(gate), callers_(callers), permits_(permits), recorder_(recorder) {}

  void register_methods(Methods& methods);
  // Ends the observations; any thread.
  void stop() { observations_.stop(); }

 private:
  rpc::Task<Reply> campaign(Call& call);
  void observe(rpc::StreamCall call, const base::SharedBytes& request);

  Context& context_;
  Gate& gate_;
  Callers& callers_;
  ReadPermits& permits_;
  Recorder& recorder_;
  OpenStreams observations_;
};

}  // namespace etcd::api
