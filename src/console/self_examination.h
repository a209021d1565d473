// Lets a member apply the doctor's checks to itself. It reads through the Host with the rights of
// the browser's user, so the report shows nothing that the page could not read.
#pragma once

#include "console/host.h"

namespace etcd::console {

// Does the work of Host::examine(), within kExaminationInterval. It sends nothing to other members.
Host::Work examine_self(Host& host, const rpc::HttpRequest& request, const rpc::LocalClient& local,
                        Host::OnPage done);

}  // namespace etcd::console
