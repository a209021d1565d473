// Db: etcd's db file (bbolt 1.5 format), one writer beside any number of readers.
//
// The file is a copy-on-write B+tree of buckets. A commit writes changed pages to unused places,
// syncs, then writes one of the two meta pages, and syncs: a crash at any point leaves the version
// before or after. Readers work on the mapping, which never moves; when the file outgrows it, newer
// versions get a larger one.
//
// Owner: one stage (flush) calls load_freelist() and begin_write(); begin_read() and the sizes may
// be called from any thread. ReadTx and SnapshotReader may outlive the Db; a WriteTx may not.
// Invariants: a page visible to the newest version or to a live ReadTx is not written; high_water *
// page_size <= file size, for both meta pages and every live ReadTx;
//   free, awaiting and reachable pages are disjoint and together all pages (verify_pages()).
// Errors: kLocked (another process has the file), kCorrupt, kNoSpace, kIo. After a failed sync, or
// a write that has failed for another reason than space, nothing is known about the file: the
// caller must stop the process; the Db refuses further writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "bolt/page_sums.h"
#include "bolt/read_tx.h"
#include "bolt/write_tx.h"

namespace etcd::bolt {

struct Options {
  std::uint32_t page_size = 4096;                        // of a new file; an existing one keeps its own
  std::uint64_t map_bytes = std::uint64_t{64} << 30;     // address space to begin with
  std::uint64_t growth_bytes = std::uint64_t{16} << 20;  // the file grows by this; a smaller file doubles
  bool no_sync = false;  // commits are not durable: for files that are synced by other means, or thrown away
  OnMismatch on_mismatch = {};  // It is set with --checksums=warn.
};

class Db {
 public:
  // Opens the file and takes its lock; makes it, durably and all at once, if it is missing or empty. Reads the meta
  // pages only: takes no longer for a large file. `fs` must outlive the Db.
  static Result<std::unique_ptr<Db>> open(base::FileSystem& fs, const std::string& path, const Options& options);
  // The same of a file that has to be there: kNotExist if it is missing, kCorrupt if it is empty.
  static Result<std::unique_ptr<Db>> open_existing(base::FileSystem& fs, const std::string& path,
                                                   const Options& options);
  ~Db();
  Db(const Db&) = delete;
  Db& operator=(const Db&) = delete;

  // The newest committed version. Under a microsecond; never waits for a commit.
  ReadTx begin_read() const;
  // Whether somebody holds a version. The file stays open and mapped until nobody does, and who is last to let go of a
  // large one waits for a while.
  bool is_read() const;

  // Finds the free pages by visiting every page in use; nothing to do if they are known. Takes time in proportion to
  // the file; readers are not held up. begin_write() does it if nobody has. Errors: kCorrupt if a page is damaged or
  // in use twice.
  Status load_freelist();
  // The same beside transactions, which need not wait for it: visits so many more pages, and
  // returns true once the free ones are known. Until then transactions write to the end of the
  // file, and the pages that they give up stay. After an error nothing can be written any more.
  Result<bool> search_free_pages(std::uint64_t pages);
  bool knows_free_pages() const;
  // Lets go of all that only a writer needs: the search, too, holds a version.
  void end_writing();
  // At most one WriteTx at a time (CHECK).
  Result<WriteTx> begin_write();

  // What etcd reports as dbSize: the end of the last page that is not known to be free. The file
  // itself may be longer, by one or two growth steps.
  std::uint64_t size_bytes() const;
  // The part of it that the newest version uses; equal to size_bytes() until the free pages are known.
  std::uint64_t in_use_bytes() const;
  // Returns the part of that which has no sums; 0 until the free pages are known.
  std::uint64_t unsummed_bytes() const;
  std::uint32_t page_size() const;
  const std::string& path() const;
  // See base::File::is_open_elsewhere(). For the writer.
  bool is_open_elsewhere();
  // See base::File::pread_uncached(). For the writer.
  Result<std::size_t> read_uncached(std::uint64_t offset, char* out, std::size_t size);
  // Writes the newest meta page again if the disk has lost it, and returns whether it had. For the
  // writer, between transactions. After an error nothing can be written any more.
  Result<bool> restore_meta();

  // For the writer; 0 and false until the free pages are known. What readers of older versions hold
  // of the pages that the newest version does not use.
  std::uint64_t awaiting_bytes();
  // Whether one or two commits would cut the file, though they changed nothing: see
  // WriteTx::sink().
  bool has_end_to_cut();
  // For the writer, between transactions: the end of the file that the last commit has found
  // unneeded and has not cut off. cut_file() cuts `most` bytes of it off. If that damages the
  // mapping, begin_write() fails from then on.
  std::uint64_t spare_bytes() const;
  void cut_file(std::uint64_t most);
  // For the writer. False after an error that has left the file in an unknown state.
  bool is_writable() const;
  // For the writer, between transactions: replaces Options::growth_bytes.
  void set_growth_bytes(std::uint64_t bytes);

  // Compares what the writer believes about pages with what is reachable: one line for each fault, none if all is
  // well. No WriteTx may be open. For tests.
  Result<std::vector<std::string>> verify_pages();

  struct State;  // bolt/db_state.h; not for users

 private:
  explicit Db(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace etcd::bolt
