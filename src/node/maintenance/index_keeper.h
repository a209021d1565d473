// IndexKeeper: writes the index to a file now and then, and says which file the db names, so that a
// start need not read the whole db.
//
// A file is due once a start would have to read many records that are newer than the last one. It
// is also due before a compaction above the revision of the last one: that compaction waits for it,
// since it takes records away that a start would need.
//
// Owner: ApplyStage; a job of the worker writes the file. stop() from any thread.
// Invariants, for the sake of the one in mvcc/index_file.h:
//  - what is written has a whole index (Store::has_whole_index())
//  - a file is named from the first flush after it became durable, and then by each flush
//  - a flush that removes a record above a file's revision no longer names that file
//  - a file is dropped when the db of a leader's snapshot replaces this member's
// If a file can't be written, the db names none, and the compaction goes on.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apply/state_machine.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/inboxes.h"
#include "node/index_files.h"
#include "node/maintenance/io_budget.h"
#include "node/maintenance/removed_files.h"
#include "node/worker.h"

namespace etcd::node {

class IndexKeeper {
 public:
  struct Options {
    // A start reads a smaller db about as fast as an index file.
    std::int64_t least_db_bytes = std::int64_t{64} << 20;
    // A file is due after so many revisions, or so many bytes of entries. But it waits until the db
    // has grown by about as many bytes as the last file has.
    std::int64_t revisions = 500'000;
    std::uint64_t entry_bytes = std::uint64_t{1} << 30;
  };
  // All must outlive the object, and the jobs of the worker.
  struct Parts {
    base::FileSystem& files;
    std::string snap_folder;
    Worker& worker;
    Inboxes& inboxes;
    IoBudget& budget;
    base::Clock& clock;
    base::Logger& logger;
    MemberId member;  // this one
  };

  // `named`: the file that the start has loaded.
  IndexKeeper(const Options& options, std::optional<IndexFile> named, Parts parts);

  // An entry of so many bytes was applied.
  void count_entry(std::uint64_t bytes) { entry_bytes_ += bytes; }
  // Begins to write a file if one is due. Publishes the state for that.
  void step(apply::StateMachine& machine);
  void on(const IndexWritten& written, const mvcc::Store& store);
  // Up to which revision a compaction may go on with its work.
  Revision compaction_limit(const apply::StateMachine& machine) const;
  // The file that the db names with this flush, 0 for none. Called for each flush, when the one
  // before it is durable.
  mvcc::IndexFileId name(const apply::Flush& flush);
  // The db of a leader's snapshot has taken the place of this member's.
  void db_replaced();

  // Ends the job that writes.
  void stop() { stopping_.store(true); }
  // At the end, when the db has all that the machine has, and no job is left: writes a file for the
  // next start if that is worth it. Gives up after ten seconds.
  std::optional<IndexFile> write_last(const apply::StateMachine& machine);

 private:
  class Job;
  struct Writing {
    mvcc::IndexFileId id;
    Revision compacts_to;  // the compaction that waits may go on up to there
  };

  bool is_worth_it(const apply::StateMachine& machine) const;
  bool is_due(const mvcc::Store& store) const;
  mvcc::IndexFileId new_id(const apply::StateMachine& machine) const;
  void drop(const std::optional<IndexFile>& file);
  void remove_unnamed();
  void remove(mvcc::IndexFileId id) const;
  void free_slices(RemovedFiles removed) const;

  Options options_;
  Parts parts_;
  std::atomic<bool> stopping_ = false;
  std::optional<IndexFile> named_;
  std::optional<Writing> writing_;
  std::vector<mvcc::IndexFileId> dropped_;  // the db may still name them
  std::vector<mvcc::IndexFileId> unnamed_;  // the db names none of them once the flush is durable
  // Compactions up to there need no file: one could not be written, or they have waited for theirs.
  Revision released_{-1};
  bool has_failed_ = false;        // the last file could not be written
  Revision attempted_{0};          // the store's revision when the last file was begun
  std::uint64_t entry_bytes_ = 0;  // applied since then
  std::uint64_t last_bytes_ = 0;   // of the last file
};

}  // namespace etcd::node
