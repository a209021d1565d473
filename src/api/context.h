// What every service works with. All of it outlives the services.
#pragma once

#include "api/api_metrics.h"
#include "api/lane.h"
#include "api/loop/progress_on_read.h"
#include "api/options.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/node.h"

namespace etcd::api {

class PrefixQuotas;

struct Context {
  node::Node& node;
  const Options& options;
  Lanes& lanes;
  ApiMetrics& metrics;
  const WatchMetrics& watch_metrics;
  ProgressOnRead& progress_on_read;
  PrefixQuotas& quotas;
  base::Clock& clock;
  base::Logger& logger;
};

}  // namespace etcd::api
