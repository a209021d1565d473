// Gathers the whole response of an HttpClientCall.
#pragma once

#include <cstddef>
#include <string>

#include "rpc/http_client.h"

namespace etcd::rpc {

struct Fetched {
  int status = 0;
  Metadata fields = {};
  std::string body = {};
};

// Returns the events for a call that fills `response`, which must outlive the call. `done` runs
// once, and may destroy both. It gets kUnsupported as soon as the body exceeds `max_bytes`.
ClientEvents fetch(Fetched& response, std::size_t max_bytes,
                   base::UniqueFunction<void(Status)> done);

}  // namespace etcd::rpc
