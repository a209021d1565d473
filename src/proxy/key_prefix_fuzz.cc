// A message is rewritten or rejected. A prefix that was added can be stripped again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "proxy/key_prefix.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::proxy;
  const std::string_view message(reinterpret_cast<const char*>(data), size);
  const KeyPrefix prefix("p/");
  for (const char* path : {"/etcdserverpb.KV/Range", "/etcdserverpb.KV/Txn",
                           "/etcdserverpb.Watch/Watch", "/etcdserverpb.Lease/LeaseTimeToLive"}) {
    const MethodShape shape = shape_of(path);
    (void)prefix.strip_from(message, shape.response);
    const auto added = prefix.add_to(message, shape.request);
    if (added) CHECK(prefix.strip_from(*added, shape.request).has_value());
  }
  return 0;
}
