#include "node/node_options.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace etcd::node {

namespace {

// A leader steps down when one write takes so many election timeouts.
constexpr std::uint32_t kStalledElections = 5;
// A follower whose disk stalls keeps getting entries, and serving, for so many messages. With the
// empty messages between them they fit into the 4,096 that a transport queues for one member.
constexpr std::uint32_t kMaxInflightMessages = 2048;
constexpr std::uint64_t kMaxUncommittedBytes = std::uint64_t{512} << 20;

}  // namespace

// A start reads all entries since the last snapshot into memory.
void use_budget(NodeOptions& options, std::shared_ptr<base::MemoryBudget> budget) {
  const auto log_bytes =
      static_cast<std::uint64_t>(budget->nominal_limit(base::MemoryKind::kRaftLog));
  options.max_apply_ahead_bytes = std::min(options.max_apply_ahead_bytes, log_bytes / 2);
  std::uint64_t& snapshot_bytes = options.apply.checkpoints.snapshot_bytes;
  snapshot_bytes = std::min(snapshot_bytes, 2 * log_bytes);
  options.memory = std::move(budget);
}

raft::Config raft_config(const NodeOptions& options, MemberId member) {
  raft::Config config;
  config.id = member;
  config.election_tick = election_ticks(options);
  config.pre_vote = options.pre_vote;
  config.max_message_bytes = options.max_message_bytes;
  const auto log_bytes =
      static_cast<std::uint64_t>(options.memory->nominal_limit(base::MemoryKind::kRaftLog));
  config.max_inflight_bytes =
      std::max(std::min(kHeldForOneMember / 2, log_bytes / 4), options.max_message_bytes);
  config.max_inflight_messages = kMaxInflightMessages;
  config.max_apply_ahead_bytes = options.max_apply_ahead_bytes;
  // A leader that can't write steps down, so that another member is elected: its heartbeats would
  // prevent that.
  config.disk_stall_ticks = kStalledElections * config.election_tick;
  config.names_successor = true;
  config.counts_the_asker = true;
  config.paces_probes = true;
  // A proposal that has timed out does not count as a request, though it is in the log. It counts
  // here: a lone member must not fill its memory while its disk hangs.
  config.max_uncommitted_bytes = std::min(2 * log_bytes, kMaxUncommittedBytes);
  return config;
}

std::uint32_t election_ticks(const NodeOptions& options) {
  return static_cast<std::uint32_t>(options.election_ns / options.heartbeat_ns);
}

NodeOptions complete(NodeOptions options, const Recovery& recovery) {
  constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  if (!options.start.uses_index_files) options.index.least_db_bytes = kNever;
  options.start.on_fault = [](const Fault&) {};  // The caller's is valid only during open().
  options.purge.wal_folder = recovery.wal_folder;
  options.purge.snap_folder = options.disk.snap_folder = recovery.snap_folder;
  options.disk.spare_log = options.purge.spare_log();
  options.disk.snapshot_index = recovery.snapshot_index;
  options.disk.db_index = recovery.db_index;
  options.disk.member = options.apply.member = recovery.member_id;
  options.apply.snapshot_index = recovery.snapshot_index;
  const std::vector<raft::Entry>& log = recovery.raft.entries;
  options.apply.found_in_log = log.empty() ? LogIndex(0) : log.back().index;
  for (const raft::Entry& entry : log) {
    if (entry.index > recovery.raft.applied) break;
    options.apply.checkpoints.found_bytes += entry.data.size();
  }
  return options;
}

}  // namespace etcd::node
