// The state page comes from other members.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "node/peers/member_state.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto state = etcd::node::parse_member_state(bytes)) {
    const auto again = etcd::node::parse_member_state(etcd::node::member_state_json(*state));
    CHECK(again.has_value() && *again == *state);
  }
  return 0;
}
