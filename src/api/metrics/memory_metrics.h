// The metrics of the memory budget, for members and proxies.
#pragma once

#include <memory>

#include "base/memory_budget.h"
#include "base/metrics.h"

namespace etcd::api {

void export_memory(const std::shared_ptr<const base::MemoryBudget>& budget, base::Metrics& metrics);

}  // namespace etcd::api
