// What the flags allow a member to do about its own faults.
#pragma once

#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "node/repair/options.h"
#include "server/config.h"

namespace etcd::server {

// All arguments must outlive the result.
node::RepairOptions repair_options(const Config& config, base::FileSystem& files,
                                   base::Metrics& metrics, base::Logger& logger);

}  // namespace etcd::server
