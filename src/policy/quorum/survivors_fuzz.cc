// The file `survivors` may be torn by a power loss, and its answers come from other members.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "policy/quorum/recovery_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace policy = etcd::policy;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto survivors = policy::parse_survivors(bytes)) {
    CHECK(policy::parse_survivors(policy::survivors_json(*survivors)).has_value());
    const auto verdict = policy::judge_survivor(survivors->self, survivors->members, {});
    CHECK(verdict.is_refusal() != policy::describe_refusal(verdict, survivors->members).empty());
  }
  return 0;
}
