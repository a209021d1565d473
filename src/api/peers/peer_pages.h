// PeerPages: what members ask each other over the peer port beside raft's own traffic.
//
// Owner: Api; called on the peer port's loop.
#pragma once

#include "api/auth/callers.h"
#include "api/options.h"
#include "api/services/membership_changes.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/node.h"
#include "rpc/http.h"

namespace etcd::api {

class PeerPages {
 public:
  // All must outlive it.
  PeerPages(Context& context, MembershipChanges& changes, const Callers& callers)
      : lanes_(context.lanes),
        node_(context.node),
        changes_(changes),
        callers_(callers),
        options_(context.options),
        clock_(context.clock),
        logger_(context.logger) {}

  // /members, /members/hashkv, /members/promote/, /version, /downgrade/enabled; 404 for the rest.
  void serve(rpc::HttpRequest request, rpc::HttpResponder responder);

 private:
  rpc::HttpResponse members(const rpc::HttpRequest& request) const;
  void hash_kv(const rpc::HttpRequest& request, rpc::HttpResponder responder);
  void downgrade_enabled(const rpc::HttpRequest& request, rpc::HttpResponder responder);
  void promote(const rpc::HttpRequest& request, rpc::HttpResponder responder);
  rpc::Task<> promote(MemberId id, rpc::HttpResponder responder);
  rpc::HttpFields cluster_field() const;

  Lanes& lanes_;
  node::Node& node_;
  MembershipChanges& changes_;
  const Callers& callers_;
  const Options& options_;
  base::Clock& clock_;
  base::Logger& logger_;
};

}  // namespace etcd::api
