// Any text is either rejected, or is a target that can be written again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "archive/target.h"
#include "base/check.h"
#include "s3/target.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)etcd::archive::parse_target(text);
  auto target = etcd::s3::parse_target(text);
  if (!target) return 0;
  if (target->region.empty()) target->region = "eu-central-1";
  CHECK(etcd::s3::bucket_endpoint(*target).path.ends_with('/'));
  const auto same = etcd::s3::parse_target(etcd::s3::name_of(*target));
  CHECK(same && same->bucket == target->bucket);
  return 0;
}
