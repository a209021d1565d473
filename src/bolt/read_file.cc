#include "bolt/read_file.h"

#include <memory>
#include <utility>

#include "bolt/open_file.h"
#include "bolt/version.h"

namespace etcd::bolt {

namespace {

constexpr int kMaxUnlockedReads = 3;

ReadTx newest_version_of(OpenedFile opened, OnMismatch on_mismatch) {
  auto store = std::make_shared<const Store>(
      Store{std::move(opened.file), std::move(opened.mapping), std::move(on_mismatch)});
  return ReadTx(std::make_shared<const Version>(std::move(store), opened.meta));
}

Result<ReadTx> read_without_lock(base::FileSystem& fs, const std::string& path) {
  TRY_ASSIGN(auto file, fs.open(path, base::OpenMode::kRead));
  TRY_ASSIGN(OpenedFile opened, map_file(std::move(file), {.map_bytes = 0}));
  return newest_version_of(std::move(opened), {});
}

}  // namespace

Result<ReadTx> read_file(base::FileSystem& fs, const std::string& path, OnMismatch on_mismatch) {
  const Options options{.map_bytes = 0};  // the file does not grow
  TRY_ASSIGN(OpenedFile opened, open_file(fs, path, options, base::OpenMode::kRead));
  return newest_version_of(std::move(opened), std::move(on_mismatch));
}

Status read_file_in_use(base::FileSystem& fs, const std::string& path,
                        const std::function<Status(const ReadTx&)>& read) {
  for (int attempt = 0; attempt < kMaxUnlockedReads; ++attempt) {
    TRY_ASSIGN(const ReadTx before, read_without_lock(fs, path));
    Status result = read(before);
    TRY_ASSIGN(const ReadTx after, read_without_lock(fs, path));
    if (after.txid() == before.txid()) return result;
  }
  return fail(Errc::kLocked, "the server keeps writing to its database; stop it first");
}

}  // namespace etcd::bolt
