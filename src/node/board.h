// Board: the facts about a node that any thread may read at any time. They are grouped by their
// writer. Each fact is the newest by itself; two of them may be of different moments.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "auth/view_cell.h"
#include "base/ids.h"
#include "base/memory_budget.h"
#include "cluster/cluster.h"
#include "node/digest_history.h"
#include "node/disk_state.h"
#include "node/integrity.h"
#include "node/outage.h"
#include "node/stall.h"

namespace etcd::node {

// Members, alarms and versions as of the last batch that was applied.
class PublishedCluster {
 public:
  void store(std::shared_ptr<const cluster::View> view, std::string storage_version) {
    const std::lock_guard lock(mutex_);
    view_ = std::move(view);
    storage_version_ = std::move(storage_version);
  }
  std::shared_ptr<const cluster::View> view() const {
    const std::lock_guard lock(mutex_);
    return view_;
  }
  // Of the db's format: "3.7.0"; empty: it has none.
  std::string storage_version() const {
    const std::lock_guard lock(mutex_);
    return storage_version_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const cluster::View> view_;
  std::string storage_version_;
};

struct Board {
  explicit Board(
      std::shared_ptr<base::MemoryBudget> budget = std::make_shared<base::MemoryBudget>())
      : memory(std::move(budget)) {}

  // Returns tail_bytes as a part of their limit. Above 1/2, heavy writes wait. Above 1, a follower
  // takes no entries and a leader no forwarded proposals. Above 3/2, all proposals are refused.
  double tail_load() const {
    return static_cast<double>(tail_bytes.load(std::memory_order_relaxed)) /
           static_cast<double>(memory->limit(base::MemoryKind::kTail));
  }

  const std::shared_ptr<base::MemoryBudget> memory;

  // ---- Facts about safety, from the replica. A wrong value can serve a stale read or lease.
  std::atomic<std::uint64_t> term{0};
  std::atomic<std::uint64_t> leader{0};  // member id; 0: none known
  std::atomic<bool> is_leader{false};
  std::atomic<std::uint64_t> led_term{0};  // the term this member leads in; 0: it does not
  std::atomic<std::uint64_t> committed{0};
  std::atomic<bool> is_alone{false};  // See raft::RaftStatus::is_alone.
  // When the replica last finished a step without a doubt that this member still leads: monotonic
  // time plus pauses. If that is long ago, another leader may have been elected.
  std::atomic<std::int64_t> replica_ran_ns{0};
  // This member leads, is the only voter, and has applied an entry of its term: then the published
  // view is linearizable without a question to other members.
  std::atomic<bool> reads_are_local{false};

  // ---- Facts about safety, from the apply stage
  std::atomic<std::uint64_t> applied{0};
  std::atomic<bool> is_learner_in_raft{false};  // See NodeStatus.
  // Counts the applied entries and snapshots that may have changed the members, here or elsewhere.
  std::atomic<std::uint64_t> membership_entries{0};

  // ---- A fact about safety, from the disk stage
  // Index of the newest snapshot that is durable, as a file and in the WAL.
  std::atomic<std::uint64_t> saved_snapshot{0};

  // ---- A fact about safety, from the thread that receives snapshots
  // The newest index of a db that came with a leader's snapshot; may be above the snapshot's.
  std::atomic<std::uint64_t> received_db{0};

  // ---- Health and load, from the replica. They decide what waits, or is refused.
  std::atomic<Stall> stall{Stall::kNone};
  std::atomic<Outage> outage{Outage::kNone};
  std::atomic<std::int64_t> leader_since_ns{0};  // monotonic: when this leader became known
  // The leader's commit index when this member last asked for it, about once in an election
  // timeout.
  std::atomic<std::uint64_t> leaders_commit{0};

  // ---- Health and load, from the apply stage
  // Revisions in memory that the db does not hold yet, in bytes.
  std::atomic<std::int64_t> tail_bytes{0};
  std::atomic<std::int64_t> db_bytes{0};  // the db's file
  std::atomic<std::int64_t> foreign_entry_ns{0};  // See NodeStatus::foreign_entry_at; 0: never.
  std::atomic<std::uint64_t> snapshots_installing{0};  // etcd's gauge snapshot_apply_in_progress
  // Views of the state that are in use, the newest included. Each keeps a version of the db.
  std::atomic<std::uint64_t> live_views{0};

  // ---- Health, from the witness
  // The member holds the ticket, or could win it.
  std::atomic<bool> has_usable_ticket{false};

  // ---- Counters of the replica
  std::atomic<std::uint64_t> leader_changes{0};
  std::atomic<std::uint64_t> late_heartbeats{0};  // etcd's counter heartbeat_send_failures
  std::atomic<std::uint64_t> reads_failed{0};     // questions for the read index without an answer
  std::atomic<std::uint64_t> slow_reads{0};       // questions whose answer came too late, or never

  // ---- Counters of the apply stage, and of the thread that receives snapshots
  std::atomic<std::uint64_t> proposals_failed{0};
  std::atomic<std::uint64_t> snapshots_refused{0};  // from a leader; could not be received

  // ---- Parts that guard their own state
  DiskState disk;
  PublishedCluster cluster;
  auth::ViewCell auth_views;
  DigestHistory digests;
  Integrity integrity;
};

}  // namespace etcd::node
