// FlushStage: writes applied state to the db file, and replaces that file by a compacted copy
// (Defragment) or by the db that came with a leader's snapshot. Readers and apply never wait for
// it.
//
// Owner: the flush thread; db_size() and begin_read() from any thread. One flush is under way at a
// time (apply's rule). During a Defragment the next flush waits: entries that are applied meanwhile
// stay in apply's tail and go to the new file. Invariant: the file named <snap>/db always holds one
// whole applied state with its index; FlushDone is sent when the changes of a flush are in it. A
// write or sync of the db that fails ends the process; a Defragment that fails leaves the old file
// in place.
#pragma once

#include <atomic>
#include <cstdint>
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
#include "node/copy_guard.h"
#include "node/inboxes.h"
#include "node/metrics.h"
#include "node/space_keeper.h"

namespace etcd::node {

class FlushStage {
 public:
  struct Options {
    std::string snap_folder;
    bolt::Options db;
    bool was_there = false;  // the db existed before this start
    mvcc::IndexFileId index_file = 0;  // that the db names, and may go on to name
    bool names_index_files = true;     // see StartOptions::uses_index_files
    // While so much applied state is not in the db, proposals are refused.
    std::int64_t max_tail_bytes = std::numeric_limits<std::int64_t>::max();
    SpaceKeeper::Options space = {};
    std::string spare_log = {};  // see make_room()
  };
  struct Outlets {
    Inboxes& inboxes;
    // StateMachine::load(), the only function of the state machine that this stage may use.
    apply::LoadState load;
    const Board& board;
    std::function<void(std::int64_t ns)> sleep;
  };

  FlushStage(base::FileSystem& files, std::unique_ptr<bolt::Db> db, Options options,
             Outlets outlets, const DbMetrics& metrics, base::Clock& clock, base::Logger& logger);

  // Gives up a Defragment that is under way. Any thread.
  void stop() { stopping_.store(true); }
  // Handles the inbox; blocks for the disk. Between flushes it looks for the free pages of the db
  // and gives space back. Returns when to call again if nothing arrives.
  std::int64_t step();

  apply::DbSize db_size() const;
  // The db as of the last flush.
  bolt::ReadTx begin_read() const;
  // At the end, behind the last flush: the db names this index file.
  Status name_index_file(mvcc::IndexFileId id);

 private:
  void begin_search();
  std::int64_t search_free_pages();
  bool waits_for_free_pages() const;
  void write(WriteFlush& job);
  std::int64_t rest();
  Status name_index_file(bolt::WriteTx& tx, mvcc::IndexFileId id) const;
  SpaceKeeper::Look look_at_space();
  bool may_shrink();
  Status move_pages(bolt::WriteTx& tx, std::uint64_t cut_bytes, std::uint64_t pages);
  std::int64_t give_space_back();
  Status commit_space(std::optional<std::uint64_t> cut_bytes);
  std::int64_t cut_file();
  void defragment(Defragment& job);
  void keep(KeepReceivedDb& job);
  void install(const InstallDb& job);
  void remove_received_dbs_below(LogIndex index);
  void use(std::unique_ptr<bolt::Db> db);
  std::int64_t let_go_of_replaced();
  Status exchange_db(std::int64_t deadline_ns);
  Status copy_db(const std::string& path, std::int64_t deadline_ns);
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
  std::atomic<bool> stopping_{false};
  bool is_searched_ = false;  // apply knows how much of the db is free
  SpaceKeeper space_;
  CopyGuard copy_guard_;
  bolt::SinkPlace place_;  // where the search for pages to move goes on
  std::int64_t committed_ns_ = 0;
  std::int64_t next_cut_ns_ = 0;
  std::int64_t next_move_ns_ = 0;                    // flushes before that move no pages
  std::vector<std::unique_ptr<bolt::Db>> replaced_;  // and still read
  // By snapshot; not installed yet. Only the last to arrive stays open: its index takes memory.
  std::map<LogIndex, apply::ReceivedDb> received_;

  mutable std::mutex mutex_;          // guards the pointer, not what it points to
  std::unique_ptr<bolt::Db> db_;
};

}  // namespace etcd::node
