#include "api/metrics/memory_metrics.h"

#include <string>

namespace etcd::api {

void export_memory(const std::shared_ptr<const base::MemoryBudget>& budget,
                   base::Metrics& metrics) {
  metrics.gauge_function("etcdpp_memory_budget_bytes", "The budget for private memory.",
                         [budget] { return static_cast<double>(budget->total()); });
  const std::string name = "etcdpp_memory_used_bytes";
  const std::string help =
      "Private memory by kind. \"other\" has the index, leases, watches and connections.";
  for (std::size_t i = 0; i < base::kMemoryKinds; ++i) {
    const auto kind = static_cast<base::MemoryKind>(i);
    metrics.gauge_function(name, help,
                           [budget, kind] { return static_cast<double>(budget->used(kind)); },
                           {{"kind", std::string(name_of(kind))}});
  }
  metrics.gauge_function(name, help, [budget] { return static_cast<double>(budget->other()); },
                         {{"kind", "other"}});
}

}  // namespace etcd::api
