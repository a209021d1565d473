// Hashes: computes hashes of the db and of the key space, one at a time and in slices, so that the
// worker's other jobs need not wait.
//
// Owner: LocalNode. Any thread may ask; `done` runs on the worker's thread.
// Invariant: hashes are computed in the order of the calls: a question that comes after a
// compaction finds the hash that the compaction has left.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "mvcc/read_view.h"
#include "node/applying/compaction_hashes.h"
#include "node/applying/hash_queue.h"
#include "node/inboxes.h"
#include "node/node.h"
#include "node/storage/flush_stage.h"
#include "node/worker.h"

namespace etcd::node {

// A compaction whose key space is to be hashed; see mvcc::KeySpaceHash::of_compaction().
struct HashCompaction {
  mvcc::ReadViewRef view;
  Revision revision;
  Revision previous;
};

class Hashes {
 public:
  // The hash of a compaction reads the whole db. Members compare these hashes only with the feature
  // gate CompactHashCheck, which may be set for a leader alone. So in a large db a compaction is
  // not hashed before someone has asked for the hash of one.
  struct Options {
    bool of_each_compaction = false;  // the gate is set here
    std::int64_t large_db_bytes = std::int64_t{4} << 30;
  };
  // All must outlive the object.
  struct Parts {
    Worker& worker;
    const FlushStage& flush;
    const mvcc::ViewPublisher& views;
    Inboxes& inboxes;
    base::Clock& clock;
    base::Logger& logger;
    Integrity& integrity;
  };

  Hashes(const Options& options, const Parts& parts)
      : options_(options), parts_(parts), queue_(parts.worker) {}

  enum class Stored : std::uint8_t { kUse, kIgnore };  // The hashes of compactions.

  // These do what Node says of hash(), hash_kv(), compute_hash_kv() and compaction_hashes().
  void hash_db(std::int64_t deadline_ns, base::UniqueFunction<void(Result<std::uint32_t>)> done);
  void hash_keys(Revision revision, Stored stored, std::int64_t deadline_ns,
                 base::UniqueFunction<void(Result<HashKvResult>)> done);
  void list_compactions(base::UniqueFunction<void(std::vector<HashKvResult>)> done);
  // Stores the hash, if it is wanted, and answers the apply stage with CompactionHashed.
  void hash_compaction(HashCompaction job);

  // Any thread: answers each question with kStopped, and ends each hash of a compaction without a
  // result.
  void stop() { stopping_.store(true); }

 private:
  bool wants_compactions() const;
  // Whether the caller of a hash still waits for it; if not, why.
  Status check_wanted(std::int64_t deadline_ns) const;

  Options options_;
  Parts parts_;
  std::atomic<bool> stopping_ = false;
  HashQueue queue_;
  // Used by the worker's thread alone.
  CompactionHashes compaction_hashes_;
  bool is_asked_for_compactions_ = false;
};

}  // namespace etcd::node
