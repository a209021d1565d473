// Reads a server's memory usage from its metrics.
#pragma once

#include <string>

#include "ctl/session.h"

namespace etcd::ctl {

// Returns process_resident_memory_bytes of ENDPOINT/metrics.
Answer<double> server_memory(Session& session, const std::string& endpoint);

}  // namespace etcd::ctl
