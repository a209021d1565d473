// FlushStage: writes applied state to the db file, and replaces that file by a compacted copy
// (Defragment) or by the db that came with a leader's snapshot. Readers and apply never wait for
// it. Between flushes it steps the jobs of maintenance/ that need the db's writer.
//
// Owner: the flush thread; db_size() and begin_read() from any thread. One flush is under way at a
// time (apply's rule). During a Defragment the next flush waits: entries that are applied meanwhile
// stay in apply's tail and go to the new file. Invariant: the file named <snap>/db always holds one
// whole applied state with its index; FlushDone is sent when the changes of a flush are in it. A
// write or sync of the db that fails ends the process; a Defragment that fails leaves the old file
// in place. If a write only finds no space, the flush drops its transaction and waits.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "apply/snapshot.h"
#include "apply/state_machine.h"
#include "base/file.h"
#include "base/log.h"
#include "bolt/db.h"
#include "node/board.h"
#include "node/disk_space/reserve.h"
#include "node/inboxes.h"
#include "node/maintenance/defragmenter.h"
#include "node/maintenance/file_shrinker.h"
#include "node/maintenance/free_page_search.h"
#include "node/maintenance/io_budget.h"
#include "node/maintenance/space_keeper.h"
#include "node/maintenance/sum_filler.h"
#include "node/metrics.h"

namespace etcd::node {

class FlushStage {
 public:
  struct Options {
    std::string snap_folder;
    bolt::Options db;
    bool was_there = false;  // the db existed before this start
    mvcc::IndexFileId index_file = 0;  // that the db names, and may go on to name
    bool names_index_files = true;     // see StartOptions::uses_index_files
    SpaceKeeper::Options space = {};
    std::string spare_log = {};  // see make_room()
  };
  struct Outlets {
    Inboxes& inboxes;
    // StateMachine::load(), the only function of the state machine that this stage may use.
    apply::LoadState load;
    Board& board;
    IoBudget& budget;
    Reserve* reserve = nullptr;
  };

  FlushStage(base::FileSystem& files, std::unique_ptr<bolt::Db> db, Options options,
             Outlets outlets, const DbMetrics& metrics, base::Clock& clock, base::Logger& logger);

  // Gives up a Defragment that is under way. From now on a flush that finds no space ends the
  // process. Any thread.
  void stop() { stopping_.store(true); }
  // Handles the inbox; blocks for the disk. Between flushes it looks for the free pages of the db
  // and gives space back. Returns when to call again if nothing arrives.
  std::int64_t step();

  // Returns the db for a job of the flush thread, until the next step(). Returns nullptr while its
  // free pages are being searched, and during a Defragment.
  bolt::Db* idle_db() { return search_.is_finished() && !defragmentation_ ? db_.get() : nullptr; }
  apply::DbSize db_size() const;
  // The db as of the last flush.
  bolt::ReadTx begin_read() const;
  // At the end, behind the last flush: the db names this index file.
  Status name_index_file(mvcc::IndexFileId id);

 private:
  // A Defragment that is under way.
  struct Defragmentation {
    Defragment job;
    std::int64_t begun_ns = 0;
    apply::DbSize before;
    Defragmenter copy;
  };

  bool handle(FlushInput& input);
  void follow_disk();
  void search_free_pages();
  bool waits_for_free_pages() const;
  bool wait_for_space(const Error& error);
  bool write(WriteFlush& job);
  Status commit_with_all_space(const WriteFlush& job);
  Status commit(const WriteFlush& job);
  Status commit_moved_pages(bolt::WriteTx& tx);
  Status name_index_file(bolt::WriteTx& tx, mvcc::IndexFileId id) const;
  void begin_defragment(Defragment& job);
  void continue_defragment();
  void keep(KeepReceivedDb& job);
  bool install(const InstallDb& job);
  void remove_received_dbs_below(LogIndex index);
  void use(std::unique_ptr<bolt::Db> db);
  std::int64_t let_go_of_replaced();
  double pressure() const;
  std::string db_path() const;

  base::FileSystem& files_;
  Options options_;
  Outlets outlets_;
  DbMetrics metrics_;
  base::Clock& clock_;
  base::Logger& logger_;
  mvcc::IndexFileId index_file_;  // that the db names
  std::vector<FlushInput> drained_;
  std::deque<FlushInput> waiting_;  // These wait for the end of a Defragment, or for space.
  std::int64_t retry_ns_ = 0;       // A flush that has found no space waits until then.
  std::atomic<bool> stopping_{false};
  FreePageSearch search_;
  FileShrinker shrinker_;
  SumFiller filler_;
  std::vector<std::unique_ptr<bolt::Db>> replaced_;  // and still read
  // By snapshot; not installed yet. Only the last to arrive stays open: its index takes memory.
  std::map<LogIndex, KeepReceivedDb> received_;

  mutable std::mutex mutex_;          // guards the pointer, not what it points to
  std::unique_ptr<bolt::Db> db_;
  std::optional<Defragmentation> defragmentation_;  // It reads db_, so it is destroyed first.
};

}  // namespace etcd::node
