// ClientKind: which answer makes a client repeat its call on another member. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "node/outage.h"
#include "rpc/call.h"
#include "rpc/metadata.h"
#include "rpc/status.h"

namespace etcd::api {

enum class ClientKind : std::uint8_t {
  kOther,  // It is not known to repeat a write.
  kGo,     // Go's clientv3 repeats any call up to 100 times after one particular text.
  kOwn,    // Our client and proxy understand our own texts.
  kJava,   // gRPC for Java repeats a refused stream once.
};

ClientKind kind_of_client(const rpc::Metadata& metadata);

node::Requester requester_of(const rpc::CallInfo& call);

// Returns the answer to a unary call that has had no effect, and that this member cannot serve.
rpc::GrpcStatus status_that_moves(ClientKind kind, std::string reason);

}  // namespace etcd::api
