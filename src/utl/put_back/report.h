// Runs put_back(), and prints its result lines or their JSON form.
#pragma once

#include "cli/failure.h"
#include "client/client.h"
#include "utl/put_back/put_back.h"
#include "utl/report.h"

namespace etcd::utl {

// Leaves out the keys that had a lease. Fails if no key remains, or after skipping any object.
cli::Outcome put_back_and_report(client::Client& cluster, const Past& past,
                                 const PutBackOptions& options, Report& report);

}  // namespace etcd::utl
