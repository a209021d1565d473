// Repairer: what a member does in the place of a node until it can start. It gets a new db, becomes
// a new member, or joins for the first time. README.md has the safety arguments.
//
// Owner: the start of the server, or the simulator. It runs on the worker's thread, in rounds: it
// probes the other members, takes one step, and pauses. A crash at any point is safe, since the
// note is written before anything is changed, and each step may be repeated.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "node/node.h"
#include "node/repair/db_intake.h"
#include "node/repair/jobs.h"
#include "node/repair/join_plan.h"
#include "node/repair/member_folder.h"
#include "node/repair/repair_task.h"

namespace etcd::node {

// How the node is to be opened afterwards.
struct RepairOutcome {
  std::optional<cluster::Bootstrap> join = {};
  std::optional<Fault> known_fault = {};  // No source was found, and the member runs as it is.
  bool starts_over = false;               // A WAL has appeared, as when its disk is mounted late.
};

class Repairer {
 public:
  using Done = std::function<void(Result<RepairOutcome>)>;

  // `note` comes from choose_repair(). It must live until the worker is not stepped any more.
  Repairer(const RepairSite& site, RepairNote note, Worker& worker, AskPeer ask);

  // `done` runs once, on the worker's thread. After an error the process has to exit.
  void begin(Done done);
  // Any thread may call it.
  MemberState state() const;
  // Takes the db that is posted to kDbPath; on the worker's thread.
  Result<std::unique_ptr<SnapshotReceiver>> begin_receiving(const raft::SnapshotMetadata& metadata);

 private:
  using Probes = std::vector<PeerProbe>;
  // A start cannot compare a peer's db with a damaged one, so that one may still be the last copy.
  enum class OldDb : std::uint8_t { kExpendable, kKeptForGood };

  bool needs_db() const { return note_.pending && note_.pending->kind == RepairKind::kNewDb; }
  Status read_files();
  void find_peers(const std::optional<std::vector<std::string>>& in_files);
  bool learn_urls(const Probes& probes);
  void begin_round();
  void continue_round(const Probes& probes);
  void next_round();
  void wait(const std::string& reason);
  void end(Result<RepairOutcome> outcome);
  Status save_note();
  Status prepare_to_keep_files();

  // These steps are in repairer_db.cc.
  Status step_to_new_db(const Probes& probes);
  Status take_new_db(const Status& received, OldDb old_db);
  Status make_space();
  const PeerProbe* choose_source(const Probes& probes) const;
  void request_db_from(const PeerProbe& source);
  Result<bool> try_own_log();
  Result<bool> try_own_sources();
  Status install(std::string_view source, OldDb old_db);
  Status replace_member_instead(const std::string& reason);
  Status give_up(const std::string& reason);

  // These steps are in repairer_join.cc.
  Status step_to_new_member(const Probes& probes);
  Status step_alone();
  Status read_own_state();
  void compare_histories(const PeerProbe& list);
  Status keep_data(const std::string& reason) const;
  Status withdraw();
  JoinFacts join_facts() const;
  Status take(const join::Wait& step);
  Status take(const join::Refuse& step);
  Status take(const join::Found& step);
  Status take(const join::Remove& step);
  Status take(const join::AddLearner& step);
  Status take(const join::TakeId& step);
  void propose(const raft::ConfChange& change, const PeerProbe& via);

  RepairSite site_;
  RepairNote note_;
  RepairJobs jobs_;
  AskPeer ask_;
  MemberFolder folder_;
  DbIntake intake_;
  base::Rng rng_;
  Done done_;

  mutable std::mutex state_mutex_;
  MemberState state_;
  LogIndex snapshot_index_;  // A new db must not be older.
  LogIndex commit_index_;
  std::set<std::string> urls_;  // The other members may be there.
  bool had_log_ = false;
  std::mutex wal_mutex_;   // No other thread writes the WAL, but new_db.h asks for it.
  bool is_alone_ = false;  // The member knows of no other.
  std::chrono::nanoseconds begun_ = {};
  std::string wait_reason_;
  std::chrono::nanoseconds wait_logged_ = {};

  std::string source_url_;  // The latest request went there.
  std::set<std::string> tried_sources_;
  bool is_quorum_sound_ = false;  // As of the latest round, without this member.
  bool has_tried_log_ = false;
  std::optional<Error> own_sources_error_;
  MemberId candidate_id_;
  // The hash of a sound db, until the cluster has been asked whether its history contains that db.
  std::optional<HashKvResult> own_hash_;
  bool is_comparing_ = false;
  int comparisons_ = 0;
  std::vector<std::string> peers_in_files_;  // The other members' URLs, by this member's data.
};

}  // namespace etcd::node
