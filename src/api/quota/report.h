// The quotas for people and for programs: on /debug/space, and in the metrics.
// docs/internals/pages.md describes both.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "api/quota/prefix_quotas.h"
#include "base/json_writer.h"
#include "base/metrics.h"

namespace etcd::api {

// These two list the quotas that apply to some key below `prefix`. Without any, they add nothing.
void write_quotas(base::JsonWriter& json, const PrefixQuotas::State& state,
                  std::string_view prefix);
std::string quotas_text(const PrefixQuotas::State& state, std::string_view prefix);

// Whether a quota of `prefix` would apply to the leases, nodes or pods of a Kubernetes cluster. It
// looks for clusters with their own --etcd-prefix in up to 1,000 folders below `prefix`.
bool covers_kubernetes(const mvcc::IndexView& index, std::string_view prefix);

class QuotaMetrics {
 public:
  struct Registries {
    base::Metrics& common;
    base::Metrics& named;
    base::Metrics& unnamed;  // It gets only the sum of the refusals, as `other`.
  };

  // All must outlive it.
  explicit QuotaMetrics(const Registries& registries) : registries_(registries) {}

  // One call at a time.
  void update(const PrefixQuotas::State& state);

 private:
  const Registries registries_;
  std::map<std::string, std::int64_t> refusals_;  // By label, as of the last update().
};

}  // namespace etcd::api
