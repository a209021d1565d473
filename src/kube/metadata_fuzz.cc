// Any value is metadata or nothing, has a place in the order, and gets a verdict.
#include "kube/metadata.h"

#include <cstdint>

#include "base/check.h"
#include "kube/write_guard.h"
#include "kube/write_order.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::kube;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const std::string& value : {std::string("k8s\0", 4) + text, "{\"metadata\":" + text}) {
    const Object object{value};
    CHECK(write_order({&object, 1}).size() == 1);
    const LiveObjects live{
        .value_of = [&](const std::string&) { return value; },
        .keys_of = [&](auto, const auto&) { return std::vector{"/registry/" + text}; }};
    CHECK(reason_to_skip({"/registry/persistentvolumes/a", value}, live).has_value());
  }
  return 0;
}
