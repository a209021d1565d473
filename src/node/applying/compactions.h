// Compactions: follows each compaction from the entry that asked for it to its end: has it hashed,
// logs its end, and answers the callers that wait for it.
//
// The hash is of the state that the compaction found: the view that is published right after the
// entry is kept, before background work removes anything. One compaction is hashed at a time and
// one waits; if the next compaction comes before its turn, it gets no hash.
//
// Owner: ApplyStage, on its thread.
// Invariants: callers are answered only when the removals are in the db and the hash is stored, so
// that HashKV finds the stored hash from then on. At most two views are held.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "apply/space_quota.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "mvcc/read_view.h"
#include "mvcc/store.h"
#include "node/applying/hashes.h"
#include "node/inboxes.h"
#include "node/metrics.h"

namespace etcd::node {

class Compactions {
 public:
  // All must outlive the object.
  struct Parts {
    Hashes& hashes;      // answers each compaction with a message for hashed()
    base::Clock& clock;  // for a metric alone
    base::Logger& logger;
  };

  // `found`: the progress of the store at the start; it may resume a compaction.
  Compactions(const mvcc::CompactionProgress& found, const CompactionMetrics& metrics,
              const Parts& parts);

  // An entry asked for a compaction. `previous`: the compact revision before, -1 for none.
  void begun(Revision revision, Revision previous, std::int64_t now_ns);
  // An earlier run of the process has begun this compaction, or may have. It gets no hash, as in
  // etcd.
  void resumed(Revision revision, std::int64_t now_ns);
  // The store was replaced by another one, which may have to resume a compaction.
  void restored(const mvcc::CompactionProgress& progress, std::int64_t now_ns);
  // `views` has just published a state that is not behind the last begun().
  void published(const mvcc::ViewPublisher& views);
  void hashed(const CompactionHashed& done);
  void wait(WantCompacted want);
  // A caller waits: the work is to be done without pauses.
  bool is_waited_for() const { return !waiting_.empty(); }
  // Answers all callers that wait with kStopped.
  void stop();
  // Finishes the compactions that have come to their end. `db_size` is for the log line.
  void step(const mvcc::CompactionProgress& progress, const apply::DbSize& db_size,
            std::int64_t now_ns);

 private:
  // kDone: the compaction has its hash, or gets none.
  enum class Hash : std::uint8_t { kToDo, kWaiting, kRunning, kDone };
  struct Running {
    Revision revision;
    Revision previous{-1};
    std::int64_t begun_ns = 0;
    Hash state = Hash::kDone;
    mvcc::ReadViewRef view = {};  // while state is kWaiting
    std::optional<std::uint32_t> hash = {};
  };
  struct Waiting {
    Revision revision;  // The newest compaction at the time of the call; later ones do not count.
    WantCompacted want;
  };
  void hash_next();
  void answer(std::int64_t now_ns);
  void finish(const Running& one, std::uint64_t deleted, const apply::DbSize& db_size,
              std::int64_t now_ns);

  CompactionMetrics metrics_;
  Parts parts_;
  std::vector<Running> running_;  // ascending
  std::vector<Waiting> waiting_;
};

}  // namespace etcd::node
