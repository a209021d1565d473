// The index in a file, from which a start loads it instead of reading the whole db.
//
//   file = block, ..., empty block      block = size u32 | checksum u32 | payload, little endian
//
// The checksum is the CRC-32C of all payloads until then, each with its size before it. The first
// payload is the head: mark, version, id, revision. The others have keys in order, each with its
// changes. docs/internals/formats.md has the fields.
//
// The db names its file: the sequence number of the bucket `meta` has the file's id, mixed with the
// number of the transaction. Each transaction that does not name a file again thereby names none,
// whatever program writes it. Invariant, for every version of a db that names a file: the file has
// all changes up to its revision that the db has, and the db has all later ones. So a file is valid
// until a compaction removes one of those, and a start notices that, too: revisions have no gaps.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "bolt/read_tx.h"
#include "bolt/write_tx.h"
#include "mvcc/history.h"
#include "mvcc/index.h"

namespace etcd::mvcc {

// 0 stands for no file.
using IndexFileId = std::uint64_t;

// The file that this version of the db names. Another id than one of a file that exists means
// nothing. Errors: kCorrupt.
Result<IndexFileId> named_index_file(const bolt::ReadTx& db);
// Has the version that `tx` makes name the file, or none.
Status name_index_file(bolt::WriteTx& tx, IndexFileId id);

// What comes before a payload in the file. `checksum`: of the payloads before it; changes.
std::string index_block_head(std::string_view payload, std::uint32_t& checksum);
// The first payload.
std::string index_file_head(IndexFileId id, Revision revision);

// Owner: one thread. The version of the index must not be reclaimed meanwhile.
class IndexFileWriter {
 public:
  // `file` is empty. `revision`: of the newest change that the index has.
  IndexFileWriter(base::File& file, IndexFileId id, const IndexView& index, Revision revision);

  // Writes `bytes` more, or a little more than that. True once all is written, but not synced yet.
  // Errors: kNoSpace, kIo.
  Result<bool> step(std::uint64_t bytes);
  std::uint64_t written_bytes() const { return written_; }

 private:
  void add_key(std::string_view key, const HistoryView& history);
  void add_change(const KeyChange& change, const KeyChange* before);
  Status write_block();

  base::File& file_;
  Revision revision_;
  IndexCursor cursor_;
  std::string last_key_;
  std::string payload_;  // of the next block
  std::uint32_t checksum_ = 0;
  std::uint64_t written_ = 0;
  bool done_ = false;
};

// A key in the file. The first change is as the index had it; the others follow from those before.
struct SavedKey {
  std::string key;
  std::size_t shared = 0;  // length of the prefix that it shares with the previous key
  std::vector<KeyChange> changes;
};

// Owner: one thread. Takes any bytes: what a file can't mean is kCorrupt.
class IndexFileReader {
 public:
  // `file` must outlive the reader. Errors: kCorrupt (it is not the file `id`), kUnsupported
  // (another version of the format), kIo.
  static Result<IndexFileReader> open(base::File& file, IndexFileId id);

  Revision revision() const { return revision_; }
  std::uint64_t file_bytes() const { return file_bytes_; }
  // Valid until the next call; null at the end. Errors: kCorrupt, kIo.
  Result<const SavedKey*> next();

 private:
  explicit IndexFileReader(base::File& file) : file_(&file) {}
  Status read_head(IndexFileId id);
  Status read_block();

  base::File* file_;
  std::uint64_t file_bytes_ = 0;
  std::uint64_t at_ = 0;  // where the next block begins
  Revision revision_;
  std::string payload_;
  std::string_view rest_;  // of the payload
  std::uint32_t checksum_ = 0;
  SavedKey key_;
  bool has_key_ = false;  // key_ is one of the file
};

}  // namespace etcd::mvcc
