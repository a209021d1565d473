// What the flags ask of a start.
#pragma once

#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "member/settings.h"
#include "member/start/facts.h"

namespace etcd::member {

// The arguments must outlive the result. Its node has no transport, and cannot restart.
// Errors: those of node_options().
Result<Intent> intent_of(const Config& config, base::FileSystem& files, base::Metrics& metrics,
                         base::Logger& logger);

}  // namespace etcd::member
