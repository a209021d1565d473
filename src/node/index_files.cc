#include "node/index_files.h"

#include <utility>

#include "apply/snapshot.h"

namespace etcd::node {

FoundIndex find_index_file(base::FileSystem& files, const std::string& snap_folder,
                           const bolt::ReadTx& db) {
  FoundIndex found;
  const auto open = [&]() -> Status {
    TRY_ASSIGN(found.id, mvcc::named_index_file(db));
    const std::string path = apply::index_file_path(snap_folder, found.id);
    // Most often another program has written to the db since, and the id means nothing.
    if (found.id == 0 || !files.exists(path)) return {};
    TRY_ASSIGN(found.file, files.open(path, base::OpenMode::kRead));
    TRY_ASSIGN(found.reader, mvcc::IndexFileReader::open(*found.file, found.id));
    return {};
  };
  found.status = open();
  return found;
}

void remove_other_index_files(base::FileSystem& files, const std::string& snap_folder,
                              mvcc::IndexFileId kept, base::Logger& logger) {
  const auto names = files.list(snap_folder);
  if (!names) return;
  for (const std::string& name : *names) {
    const auto id = apply::index_file_id(name);
    if (!id || *id == kept) continue;
    const std::string path = base::join_path(snap_folder, name);
    if (const Status removed = files.remove(path); !removed) {
      logger.warn("failed to remove an index file",
                  {{"path", path}, base::LogField(removed.error())});
    }
  }
}

Result<std::unique_ptr<base::File>> remove_index_file(base::FileSystem& files,
                                                      const std::string& path) {
  auto file = files.open(path, base::OpenMode::kReadWrite);
  TRY(files.remove(path));  // also if the process has no descriptor left
  TRY(files.sync_directory(base::parent_path(path)));
  return file;
}

Result<std::unique_ptr<NewIndexFile>> NewIndexFile::create(base::FileSystem& files,
                                                           const std::string& snap_folder,
                                                           mvcc::IndexFileId id,
                                                           const mvcc::IndexView& index,
                                                           Revision revision) {
  std::string path = apply::index_file_path(snap_folder, id);
  TRY_ASSIGN(std::unique_ptr<base::File> file, files.open(path, base::OpenMode::kCreateNew));
  return std::unique_ptr<NewIndexFile>(new NewIndexFile(files, std::move(path), std::move(file),
                                                        index, {.id = id, .revision = revision}));
}

// If the file can't be removed, the next start does it.
NewIndexFile::~NewIndexFile() {
  file_.reset();
  if (!is_finished_) (void)files_.remove(path_);
}

Result<std::optional<IndexFile>> NewIndexFile::step(std::uint64_t bytes) {
  TRY_ASSIGN(const bool is_written, writer_.step(bytes));
  TRY(file_->write_back());
  if (!is_written) return std::nullopt;
  TRY(file_->sync());
  TRY(files_.sync_directory(base::parent_path(path_)));
  is_finished_ = true;
  goal_.bytes = writer_.written_bytes();
  return goal_;
}

}  // namespace etcd::node
