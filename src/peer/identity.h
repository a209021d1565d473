// Who this member is to the others, and whether a request may come from one of them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "cluster/member.h"
#include "rpc/http.h"

namespace etcd::peer {

struct Identity {
  ClusterId cluster;
  MemberId member;
  std::vector<std::string> peer_urls;  // where the others reach this member
  std::string process = {};            // The value of kProcessField, or empty.
};

// The fields by which a request says where it comes from: cluster, member, versions, URLs.
rpc::HttpFields request_fields(const Identity& identity);
// A member sends this field when it dials a stream, to say that it obeys Proposal::bound_term.
inline constexpr std::string_view kBoundProposalsField = "x-etcdpp-bound-proposals";
// A member with --replica sends this field with its requests for streams.
inline constexpr std::string_view kReplicaField = "x-etcdpp-replica";
// A member with --witness sends this field with its requests and answers. The value is random, and
// tells the process from another process that runs on a copy of the same data directory.
inline constexpr std::string_view kProcessField = "x-etcdpp-process";
// Without a stream, bound proposals are posted here. Other programs answer with 404.
inline constexpr std::string_view kBoundProposalPath = "/raft/proposal";
// Why a request is refused with status 412: "incompatible version" or "cluster ID mismatch"; nothing if it may be served.
std::optional<std::string_view> refusal(const Identity& identity, const rpc::Metadata& fields);

// What the log says of both sides then, with etcd's names.
base::Logger::Fields refusal_fields(const Identity& identity, const rpc::Metadata& fields);

using cluster::parse_hex_id;
using cluster::to_hex;

}  // namespace etcd::peer
