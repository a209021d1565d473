// The notes come from a file that is never synced. The input gets a valid head and checksum.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/crc32c.h"
#include "cluster/member.h"
#include "node/duties/retention_notes.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const etcd::node::RetentionOwner owner{.cluster = etcd::ClusterId(1),
                                         .member = etcd::MemberId(2)};
  const etcd::Revision present(1'000'000);
  const std::string line = "1 1 2," + std::string(reinterpret_cast<const char*>(data), size);
  const std::string text = line + "\n" + etcd::cluster::to_hex(etcd::base::crc32c(0, line)) + "\n";
  const auto notes = etcd::node::decode_retention_notes(text, owner, present);
  const std::string again = etcd::node::encode_retention_notes(owner, notes);
  CHECK(etcd::node::decode_retention_notes(again, owner, present) == notes);
  return 0;
}
