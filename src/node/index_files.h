// The index files in a member's folder: written for the next start, found and removed there.
// mvcc/index_file.h says what is in one, and how the db names it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/file.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "bolt/read_tx.h"
#include "mvcc/index_file.h"

namespace etcd::node {

// A file that is whole and durable.
struct IndexFile {
  mvcc::IndexFileId id = 0;
  Revision revision;  // of the newest change in it
  std::uint64_t bytes = 0;
};

// What a start finds. Movable; the reader needs the file.
struct FoundIndex {
  std::unique_ptr<base::File> file;
  std::optional<mvcc::IndexFileReader> reader;  // nothing: the db has no file that can be read
  mvcc::IndexFileId id = 0;                     // that the db names
  Status status;                                // why there is no reader, if a file is there
};

// Opens the file that the db names, if there is one. The db's lock is held.
FoundIndex find_index_file(base::FileSystem& files, const std::string& snap_folder,
                           const bolt::ReadTx& db);

// Removes all index files but one; 0: all.
void remove_other_index_files(base::FileSystem& files, const std::string& snap_folder,
                              mvcc::IndexFileId kept, base::Logger& logger);

// Removes the name of a file durably. The disk has its space back when the result is closed.
Result<std::unique_ptr<base::File>> remove_index_file(base::FileSystem& files,
                                                      const std::string& path);

// A file that is being written. Owner: one thread; the destructor removes what is not finished.
class NewIndexFile {
 public:
  // `index` has all changes up to `revision`, and must not be reclaimed while this lives. Errors:
  // those of FileSystem::open().
  static Result<std::unique_ptr<NewIndexFile>> create(base::FileSystem& files,
                                                      const std::string& snap_folder,
                                                      mvcc::IndexFileId id,
                                                      const mvcc::IndexView& index,
                                                      Revision revision);
  ~NewIndexFile();
  NewIndexFile(const NewIndexFile&) = delete;
  NewIndexFile& operator=(const NewIndexFile&) = delete;

  // Writes so many bytes more, or a few more, and waits until the disk has them. Returns the file
  // once it is whole, and durable with its name. After an error the file is of no use: kNoSpace,
  // kIo.
  Result<std::optional<IndexFile>> step(std::uint64_t bytes);

 private:
  NewIndexFile(base::FileSystem& files, std::string path, std::unique_ptr<base::File> file,
               const mvcc::IndexView& index, const IndexFile& goal)
      : files_(files),
        path_(std::move(path)),
        file_(std::move(file)),
        writer_(*file_, goal.id, index, goal.revision),
        goal_(goal) {}

  base::FileSystem& files_;
  std::string path_;
  std::unique_ptr<base::File> file_;
  mvcc::IndexFileWriter writer_;
  IndexFile goal_;
  bool is_finished_ = false;
};

}  // namespace etcd::node
