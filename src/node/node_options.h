// NodeOptions: the settings of one replica, and those of raft that follow from them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "node/applying/apply_stage.h"
#include "node/applying/hashes.h"
#include "node/contact.h"
#include "node/disk_space/space_meter.h"
#include "node/maintenance/index_keeper.h"
#include "node/maintenance/purger.h"
#include "node/maintenance/scrub.h"
#include "node/maintenance/space_keeper.h"
#include "node/metrics.h"
#include "node/peers/ask_peer.h"
#include "node/proposer.h"
#include "node/start/recovery.h"
#include "node/storage/disk_stage.h"

namespace etcd::node {

struct NodeOptions {
  StartOptions start;
  std::string name;
  std::vector<std::string> advertise_client_urls;
  std::int64_t heartbeat_ns = 100'000'000;
  std::int64_t election_ns = 1'000'000'000;
  bool pre_vote = true;
  std::int64_t leader_priority = 0;
  bool has_witness = false;  // The state page shows it.
  // Entries in one message to another member; a single larger entry is sent all the same.
  std::uint64_t max_message_bytes = 1 << 20;
  // The member applies so many bytes of committed entries before its own WAL has them.
  std::uint64_t max_apply_ahead_bytes = std::uint64_t{64} << 20;
  AutoCompactionMode auto_compaction;
  ProposalLimits limits;
  std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
  ApplyStage::Options apply;
  DiskStage::Options disk;
  IoController::Options background_io;
  Purger::Options purge;
  Scrub::Options scrub;
  SpaceKeeper::Options space;
  SpaceMeter::Options volumes;
  Hashes::Options hashes;
  IndexKeeper::Options index;
  // To the other members; must outlive the node. None: there are no others.
  Transport* transport = nullptr;
  // Asks every member in `view` but this one for its version; `done` may be called on any thread.
  // None: no member is asked.
  std::function<void(std::shared_ptr<const ClusterView> view, VersionsTold done)> ask_versions = {};
  // Says since when another member has answered, see Contact; any thread. None: that is not known.
  Contact::ActiveSince active_since_ns = {};
  // Reaches the other members' pages. If it is empty, no member is asked.
  AskPeer ask_peer = {};
  bool shorten_first_wait = false;                  // --initial-election-tick-advance
  std::int64_t downgrade_check_ns = 5'000'000'000;  // --downgrade-check-time
  cluster::VersionLimit version_limit = cluster::VersionLimit::kAuto;
  Metrics metrics = {};
};

// Sets `options.memory`, and lowers the fixed limits that a small budget cannot afford.
void use_budget(NodeOptions& options, std::shared_ptr<base::MemoryBudget> budget);
// How the node's raft behaves.
raft::Config raft_config(const NodeOptions& options, MemberId member);

// At least 5: the configuration is checked.
std::uint32_t election_ticks(const NodeOptions& options);
// Fills in the options that come from the member's files.
NodeOptions complete(NodeOptions options, const Recovery& recovery);

}  // namespace etcd::node
