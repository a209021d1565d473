// Any value is metadata or nothing, and has a place in the order.
#include "kube/metadata.h"

#include <cstdint>

#include "base/check.h"
#include "kube/write_order.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::kube;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string& value : {std::string("k8s\0", 4) + text, "{\"metadata\":" + text}) {
    const Object object{value};
    CHECK(write_order({&object, 1}).size() == 1);
  }
  return 0;
}
