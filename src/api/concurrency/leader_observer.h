// LeaderObserver: one Observe call: tells the client who leads an election and what the leader proclaims, from now on.
//
// A client that does not read misses what has been overtaken meanwhile, but always gets the newest. Owner: its call's events, on its loop: it goes with the
// call, whoever ends that.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "api/admission/open_streams.h"
#include "api/auth/read_permit.h"
#include "api/concurrency/local_client.h"
#include "mvcc/key_value.h"
#include "rpc/call.h"
#include "watch/local_watch.h"

namespace etcd::api {

class LeaderObserver : public std::enable_shared_from_this<LeaderObserver> {
 public:
  LeaderObserver(Context& context, Callers& callers, ReadPermits& permits, std::string prefix,
                 rpc::StreamCall call);

  // On the call's loop, from its handler. `place`: the call's.
  void start(OpenStreams::Place place);

 private:
  // Tells who leads now, and watches that key; without a leader watches for one.
  void look() { context_.lanes.here().tasks.start(look(shared_from_this())); }
  rpc::Task<> look(std::shared_ptr<LeaderObserver> keep);
  void take_permit();
  void end_for_lost_permit();
  void follow(const mvcc::KeyValue& leader, Revision revision);
  void await_leader(Revision revision);
  void on_leader_update(const watch::LocalUpdate& update);
  void on_candidate_update(const watch::LocalUpdate& update);
  void tell(Revision revision, const mvcc::KeyValue& leader);
  void watch(const watch::WatchRequest& request, void (LeaderObserver::*on_update)(const watch::LocalUpdate&));
  void end(rpc::GrpcStatus status);

  Context& context_;
  ReadPermits& permits_;
  const std::string prefix_;
  const std::string prefix_end_;
  rpc::StreamCall call_;
  const LocalClient client_;
  // The first look checks the caller's token. The permit covers all that follows.
  std::optional<ReadPermit> permit_;
  Term term_;                    // The term of the state in which the leader was last seen.
  bool client_is_slow_ = false;  // nothing is told until it has read
  std::string told_key_;         // the leader that was told last, ...
  Revision told_;                // ... and which version of it
  std::unique_ptr<watch::LocalWatch> watch_;
};

}  // namespace etcd::api
