// Any value is an object or unreadable, and a volume keeps its identity when it gets Retain.
#include "kube/object.h"

#include <cstdint>

#include "base/check.h"
#include "base/crc32c.h"
#include "kube/encodings.h"
#include "kube/keys.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::kube;
  const std::string text(reinterpret_cast<const char*>(data), size);
  std::string frame = std::string(kFramePrefix) + '\1';
  const std::uint32_t sum = etcd::base::crc32c(0, frame + text);
  for (const int shift : {0, 8, 16, 24}) frame += static_cast<char>(sum >> shift);
  for (const std::string& value : {std::string("k8s\0", 4) + text, "{\"metadata\":" + text,
                                   std::string(kCborPrefix) + text, frame + text}) {
    for (const std::string_view resource : {kSecrets, kServices, kVolumes})
      read_object(value, key_of(kDefaultRoot, resource, "a"), kDefaultRoot);
    if (!read_object(value).is_readable) continue;
    if (const auto retained = with_policy_retain(value)) CHECK(is_same_object(value, *retained));
  }
  return 0;
}
