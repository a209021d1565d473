// Streams the database to a client, in messages of 32 KiB. The node's worker reads it in slices,
// since it may have to come from the disk. The reading pauses while the client does not read.
#pragma once

#include "api/admission/stream_guard.h"
#include "api/context.h"
#include "client/messages.h"

namespace etcd::api {

// The last message has the SHA-256 of all bytes. Our etcdctl asks for a running CRC-32C in each
// message instead, which costs the server much less.
rpc::Task<> send_snapshot(Context& context, rpc::StreamCall call, LeaderWatch watch,
                          client::SnapshotRequest request);

}  // namespace etcd::api
