// An index file whose checksums are right and whose keys may be anything: it is loaded into an
// index that keeps its invariants, or refused, with the index as new.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/crash_fs.h"
#include "mvcc/index_file.h"
#include "mvcc/records_by_key.h"

namespace etcd::mvcc {
namespace {

constexpr IndexFileId kId = 7;
constexpr Revision kRevision{1000};

// The bytes ff 00 end a block.
std::string file_of(std::string_view input) {
  std::string file;
  std::uint32_t checksum = 0;
  const auto add = [&](std::string_view payload) {
    file.append(index_block_head(payload, checksum)).append(payload);
  };
  add(index_file_head(kId, kRevision));
  while (!input.empty()) {
    const std::size_t size = input.find(std::string_view("\xff\0", 2));
    if (size != 0) add(input.substr(0, size));
    input.remove_prefix(size == std::string_view::npos ? input.size() : size + 2);
  }
  add({});
  return file;
}

void run(std::string_view input) {
  base::CrashFs disk;
  const auto file = *disk.open("/index", base::OpenMode::kCreate);
  CHECK(file->pwrite(0, file_of(input)).has_value());
  auto reader = IndexFileReader::open(*file, kId);
  CHECK(reader.has_value());
  Reclaimer reclaimer;
  Index index(reclaimer);
  RecordsByKey later;
  const Status loaded =
      index.load(*reader, {.compacted = Revision(250), .later = later, .check = {}});
  CHECK(index.check().empty());
  if (!loaded) {
    CHECK(loaded.error().code == Errc::kCorrupt && index.key_count() == 0);
    return;
  }
  Index::Trim trim{.at = Revision(500), .cursor = {}, .dropped = {}};
  while (!index.trim(trim, 10)) {
  }
  index.put("key", {kRevision.next(), 0});
  CHECK(index.check().empty());
}

}  // namespace
}  // namespace etcd::mvcc

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 4096) etcd::mvcc::run({reinterpret_cast<const char*>(data), size});
  return 0;
}
