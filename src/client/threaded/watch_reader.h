// Runs a Watch on the loop, and passes its responses to a Stream.
#pragma once

#include "client/shared_client.h"
#include "client/threaded/runtime.h"

namespace etcd::client::detail {

// See SharedClient::watch().
Call<Stream<WatchResponse>> start_watch(Runtime& runtime, const Keys& keys, WatchOptions options);

}  // namespace etcd::client::detail
