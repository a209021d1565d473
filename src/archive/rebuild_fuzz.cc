// Any log file is applied to a db, or causes an error.
#include <cstddef>
#include <cstdint>
#include <string>

#include "archive/base_description.h"
#include "archive/folder_store.h"
#include "archive/log_format.h"
#include "archive/rebuild.h"
#include "archive/zstd.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/testing/crash_fs.h"
#include "bolt/db.h"

namespace {

using namespace etcd;

// A chain with an empty db as its base, and one log file.
struct Archive {
  Archive() {
    const auto db = bolt::Db::open(disk, "/empty", {});
    CHECK(db.has_value());
    const auto file = disk.open("/empty", base::OpenMode::kRead);
    std::string bytes((*file)->size().value(), '\0');
    CHECK((*file)->pread(0, bytes.data(), bytes.size()).has_value());
    base.parts = {"part"};
    CHECK(store.put("part", archive::compress(bytes)).has_value());
    const archive::BaseDescription description{.bytes = bytes.size(),
                                               .sha256 = base::sha256(bytes)};
    CHECK(store.put("base.json", archive::to_json(description)).has_value());
    chain.logs = {{.name = "log", .revision = Revision(INT64_MAX)}};
  }

  base::CrashFs disk;
  archive::FolderStore store{disk, "/archive", [](const std::string&) { return 0; }};
  archive::Chain chain;
  archive::Base base;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static Archive archive;
  const std::string_view log(reinterpret_cast<const char*>(data), size);
  // A file is read only if it fits its name.
  const auto deltas = etcd::archive::read_log(log);
  archive.chain.logs[0].to = deltas && !deltas->empty() ? deltas->back().to : LogIndex(1);
  CHECK(archive.store.put("log", etcd::archive::compress(log)).has_value());
  (void)etcd::archive::rebuild(
      {.store = archive.store, .files = archive.disk, .chain = archive.chain, .base = archive.base},
      "/db", [](std::uint64_t, std::uint64_t) { return Status(); });
  (void)archive.disk.remove("/db");
  archive.disk.sync_all();  // Until then the disk keeps removed files, for a crash.
  return 0;
}
