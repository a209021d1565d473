// The file `survivors` may be torn by a power loss, and its answers come from other members.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "node/quorum/recovery_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace node = etcd::node;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto survivors = node::parse_survivors(bytes)) {
    CHECK(node::parse_survivors(node::survivors_json(*survivors)).has_value());
    const auto verdict = node::judge_survivor(survivors->self, survivors->members, {});
    CHECK(verdict.is_refusal() != node::describe_refusal(verdict, survivors->members).empty());
  }
  return 0;
}
