// What a server says about its archive; metrics.cc describes each. A default handle drops its
// values.
#pragma once

#include "base/metrics.h"

namespace etcd::archive {

struct Metrics {
  base::Gauge active = {};
  base::Gauge revision = {};
  base::Counter bytes = {};
  base::Counter failures = {};
  base::Counter new_chains = {};
  base::Gauge base_time = {};
  base::Gauge checked_time = {};
  base::Gauge restorable_time = {};
  base::Gauge foreign_histories = {};
  base::Counter damaged = {};
  base::Gauge damaged_time = {};
};

Metrics make_metrics(base::Metrics& registry);

}  // namespace etcd::archive
