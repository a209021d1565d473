// The request for a member's HashKV on the peer port, and the answer, in etcd's format. Pure.
#pragma once

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "node/node.h"

namespace etcd::node {

inline constexpr const char* kHashKvPath = "/members/hashkv";

std::string hash_kv_request(Revision revision);
// Errors: kCompacted, kFutureRevision, kClusterIdMismatch; kInvalid for any other answer.
Result<HashKvResult> read_hash_kv_answer(int status, const std::string& body);

}  // namespace etcd::node
