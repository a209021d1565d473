// The file `recovery-order` may be damaged, or written by hand.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "policy/quorum/recovery_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace policy = etcd::policy;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto order = policy::parse_recovery_order(bytes)) {
    const auto again = policy::parse_recovery_order(policy::recovery_order_json(*order));
    CHECK(again.has_value() && again->step == order->step && again->last == order->last);
    CHECK(policy::check_order_holds(*order,
                                    {order->cluster, order->member, order->last, order->given})
              .has_value());
  }
  return 0;
}
