// Turns a watch into one call, so that the page can search the history of a key.
#pragma once

#include "console/host.h"

namespace etcd::console {

// The body of `request` creates a watch from an old revision. Once that watch has caught up, `done`
// gets its last response with events, or an empty message. If the revision is compacted, it gets
// the response that says so.
Host::Work replay(Host& host, const rpc::HttpRequest& request, const rpc::LocalClient& local,
                  Host::OnResponse done);

}  // namespace etcd::console
