// IndexVerifier: after a start from an index file, reads all records of the db in the background
// and compares them with the index (mvcc/index_comparison.h).
//
// If the db is damaged or differs from the index, the verifier removes the index files and ends
// the process. The next start reads the db itself, and serves or refuses what it finds there.
//
// Owner: ApplyStage; a job of the worker reads the db. stop() from any thread.
// Invariant: no copy of the db leaves the member while is_pending() (Checkpoints).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "apply/state_machine.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/inboxes.h"
#include "node/integrity.h"
#include "node/worker.h"

namespace etcd::node {

class IndexVerifier {
 public:
  // All must outlive the verifier, and the jobs of the worker.
  struct Dependencies {
    base::FileSystem& files;
    std::string snap_folder;
    Worker& worker;
    Inboxes& inboxes;  // The apply stage gets IndexVerified.
    base::Clock& clock;
    base::Logger& logger;
    Integrity& integrity;
  };

  // `machine` has just been opened. Begins the comparison if its store needs one.
  IndexVerifier(apply::StateMachine& machine, Dependencies dependencies);

  bool is_pending() const { return is_pending_.load(); }
  // Cancels the comparison: the process exits, or a leader's snapshot has replaced the db.
  void stop() { is_pending_.store(false); }
  // Makes the next start read the whole db. Call it before an exit for damage: the entry that
  // found the damage would otherwise end each start before the comparison has got there.
  void discard_index_files() const;

 private:
  struct Progress;

  Job next_slice(std::unique_ptr<Progress> progress);
  void run_slice(std::unique_ptr<Progress> progress);

  Dependencies with_;
  std::atomic<bool> is_pending_;
};

}  // namespace etcd::node
