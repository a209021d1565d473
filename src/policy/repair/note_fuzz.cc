// The repair note comes from a disk that has damaged other files. The input gets a valid checksum.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/crc32c.h"
#include "cluster/member.h"
#include "cluster/v2_store.h"
#include "policy/repair/note.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string json(reinterpret_cast<const char*>(data), size);
  const std::string checksum = etcd::cluster::to_hex(etcd::base::crc32c(0, json));
  if (const auto note = etcd::policy::decode_note(json + "\n" + checksum + "\n")) {
    CHECK(etcd::policy::decode_note(etcd::policy::encode_note(*note)).has_value());
  }
  (void)etcd::cluster::parse_v2_store(json);
  return 0;
}
