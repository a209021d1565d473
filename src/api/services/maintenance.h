// Maintenance: etcd's Maintenance service.
#pragma once

#include "api/calls/methods.h"
#include "api/services/health_service.h"
#include "cluster/version_policy.h"

namespace etcd::api {

class Maintenance {
 public:
  // All must outlive it.
  Maintenance(Context& context, Gate& gate, HealthService& health)
      : context_(context), gate_(gate), health_(health) {}

  void register_methods(Methods& methods);

 private:
  rpc::Task<Reply> defragment(Call& call);
  void snapshot(rpc::StreamCall call, const base::SharedBytes& request);

  Context& context_;
  Gate& gate_;
  HealthService& health_;
};

// "X.Y" or "X.Y.Z", the patch dropped. kWrongDowngradeVersionFormat.
Result<cluster::Version> parse_downgrade_target(const std::string& text);

}  // namespace etcd::api
