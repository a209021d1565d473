// Reply: the answer to one request of another member, which always says whose it is.
//
// Owner: whoever serves the request; on the loop's thread. Given once; dropped without that: status 500.
#pragma once

#include <utility>

#include "cluster/version.h"
#include "peer/identity.h"
#include "rpc/http.h"

namespace etcd::peer {

class Reply {
 public:
  Reply(rpc::HttpResponder responder, const Identity& identity)
      : responder_(std::move(responder)),
        fields_{{"X-Server-Version", cluster::to_string(cluster::kServerVersion)},
                {"X-Etcd-Cluster-ID", to_hex(identity.cluster)}} {
    if (!identity.process.empty()) fields_.emplace_back(kProcessField, identity.process);
  }

  // For what goes on before the answer: the request's body and events.
  rpc::HttpResponder& responder() { return responder_; }
  void send(rpc::HttpResponse response) {
    response.headers.insert(response.headers.end(), fields_.begin(), fields_.end());
    std::move(responder_).respond(std::move(response));
  }
  // Status 200, and a body that follows piece by piece.
  rpc::HttpBody begin() { return std::move(responder_).begin(200, fields_); }

 private:
  rpc::HttpResponder responder_;
  rpc::HttpFields fields_;
};

}  // namespace etcd::peer
