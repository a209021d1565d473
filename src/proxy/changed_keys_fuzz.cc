// A client without a login chooses these bytes.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "proxy/changed_keys.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::proxy;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  CHECK(keys_of_put(bytes).ranges.size() == 1 && keys_of_deletion(bytes).ranges.size() == 1);
  const ChangedKeys keys = keys_of_txn(bytes);
  CHECK(keys.ranges.size() <= (keys.is_any_key ? 0 : ChangedKeys::kMaxRanges));
  return 0;
}
