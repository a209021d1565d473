// The request for a member's HashKV on the peer port, and the answer, in etcd's format.
#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"
#include "node/node.h"

namespace etcd::node {

inline constexpr const char* kHashKvPath = "/members/hashkv";

std::string hash_kv_request(Revision revision);
// It asks for Node::compute_hash_kv(). Go's members take it for the request above.
std::string computed_hash_kv_request(Revision revision);

struct HashKvRequest {
  Revision revision;
  bool is_computed = false;

  // Errors: kInvalid.
  static Result<HashKvRequest> read(std::string_view body);
  void ask(Node& node, std::int64_t deadline_ns,
           base::UniqueFunction<void(Result<HashKvResult>)> done) const;
};

// Errors: kCompacted, kFutureRevision, kClusterIdMismatch; kInvalid for any other answer.
Result<HashKvResult> read_hash_kv_answer(int status, const std::string& body);

}  // namespace etcd::node
