// Starter: brings a member from its flags and its data directory to an open node. It inspects the
// disk, asks plan_start() for the next step, takes that step, and repeats.
//
// A crash at any point is safe: the repair note or the restore marker is written before anything is
// changed, and each step may be repeated.
//
// Owner: Member, or the simulator. It is a stage: one thread calls step().
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/rng.h"
#include "member/start/facts.h"
#include "member/start/steps.h"
#include "node/stoppable_jobs.h"
#include "policy/repair/db_intake.h"
#include "policy/repair/db_repair.h"

namespace etcd::member {

// What a start needs of its process. Starter::step() makes all calls, and all but ask() block.
class StartHost {
 public:
  virtual ~StartHost() = default;

  // Opens the peer port, which serves Starter::state() and takes a db, and the ports for probes.
  virtual Status stand_by() = 0;
  // Ends what stand_by() and ask() have begun, if anything.
  virtual void end_standby() = 0;
  // See node::AskPeer.
  virtual void ask(node::PeerRequest request,
                   std::function<void(Result<node::PeerResponse>)> done) = 0;
  virtual Result<std::vector<cluster::InitialMember>> find_first_members() = 0;
  virtual cluster::ResolveUrls resolver(bool waits_for_dns) = 0;
  // `founded` is the id that a bootstrap would give the cluster, or 0. Errors: those of the
  // settings; a failure of the storage is a fact.
  virtual Result<ArchiveFacts> inspect_archive(ClusterId founded) = 0;
  virtual Status restore_as_requested(const base::DirectoryLock& lock) = 0;
  // Errors: kNotExist only if the archive is empty.
  virtual Status restore_newest(const base::DirectoryLock& lock) = 0;
  // `options.start.on_fault` is valid only during the call.
  virtual Status open_node(node::NodeOptions options, policy::RepairOptions repair) = 0;
};

class Starter {
 public:
  struct Dependencies {
    base::FileSystem& files;
    // It may be null. The starter locks the data directory again if a disk is mounted there.
    std::unique_ptr<base::DirectoryLock>& lock;
    StartHost& host;
    node::Wakeup& wakeup;  // It is notified when step() has something to do.
    base::Clock& clock;
    base::Logger& logger;
  };

  // `fault` has made the process restart.
  Starter(Intent intent, std::optional<node::Fault> fault, const Dependencies& with);

  // Returns when to call it again, unless there is an outcome.
  std::int64_t step();
  // Success: the node is open. The standby has ended in any case.
  const std::optional<Status>& outcome() const { return outcome_; }
  const std::optional<Repair>& repair() const { return disk_.repair; }
  // Any thread may call it.
  node::MemberState state() const;
  // The condition in state(), for a reader that outlives the starter.
  std::shared_ptr<const std::atomic<node::Condition>> condition() const { return condition_; }

  // step() runs its jobs.
  node::Worker& worker() { return worker_; }
  // Takes the db that is posted to kDbPath. Only jobs may call it.
  Result<std::unique_ptr<node::SnapshotReceiver>> begin_receiving(
      const raft::SnapshotMetadata& metadata) {
    return intake_.begin_receiving(metadata);
  }

 private:
  Status take_next_step();
  Status inspect();
  void start_over();
  Status stand_by();
  void end_standby();
  void publish_state();
  void pause();
  void log_wait(const step::Wait& wait);
  Status open(node::NodeOptions options);

  void find_peers(const std::optional<std::vector<std::string>>& in_files);
  void take_probes(Probes probes, node::ProbeDepth depth);
  bool learn_urls(const Probes& probes);
  void log_failed_probes(const Probes& probes);

  Status take(const step::Open& step);
  Status take(const step::Bootstrap& step);
  Status take(const step::Join& step);
  Status take(const step::Refuse& step);
  Status take(const step::Wait& step);
  Status take(const step::Ask& step);
  Status take(const step::FindMembers& step);
  Status take(const step::ResolveHosts& step);
  Status take(const step::InspectArchive& step);
  Status take(const step::FinishRestore& step);
  Status take(const step::RestoreAsRequested& step);

  // These are in starter_repairs.cc.
  Status take(const step::RestoreNewest& step);
  Status take(const step::BeginRepair& step);
  Status take(const step::FetchDb& step);
  Status take(const step::ContinueAlone& step);
  Status take(const step::CompareHistories& step);
  Status take(const step::Remove& step);
  Status take(const step::AddLearner& step);
  Status read_files();
  void examine_db();
  bool needs_db() const;
  void follow_db_repair();
  void end_repair();
  Status save_note();
  Status withdraw();
  Status set_files_aside();
  void propose(const raft::ConfChange& change, const node::PeerProbe& via);

  const Intent intent_;
  const datadir::Paths paths_ = intent_.node.start.paths();
  base::FileSystem& files_;
  StartHost& host_;
  base::Clock& clock_;
  base::Logger& logger_;
  const policy::RepairSite site_{files_, intent_.node.start, intent_.repair, clock_, logger_};
  const node::AskPeer ask_ = std::bind_front(&StartHost::ask, &host_);
  std::unique_ptr<base::DirectoryLock>& lock_;
  policy::DbIntake intake_{files_, intent_.node.start, clock_};
  node::Worker worker_;
  node::StoppableJobs jobs_{worker_};
  base::Rng rng_{intent_.repair.process};

  Disk disk_;
  Peers peers_;
  std::set<std::string> urls_;  // The other members may be there.
  std::optional<Status> outcome_;
  bool is_standing_by_ = false;
  bool is_restoring_ = false;
  bool expects_answer_ = false;
  bool has_seen_list_ = false;
  std::optional<std::chrono::nanoseconds> waits_since_;
  std::chrono::nanoseconds paused_until_ = {};
  std::string wait_reason_;
  std::chrono::nanoseconds wait_logged_ = {};
  std::optional<std::chrono::nanoseconds> long_wait_due_;
  std::optional<std::chrono::nanoseconds> archive_inspected_;

  bool had_wal_ = false;  // When the repair began.
  std::optional<policy::DbRepair> db_repair_;
  std::optional<node::Fault> known_fault_;
  std::optional<node::HashKvResult> own_hash_;
  int comparisons_ = 0;
  MemberId candidate_id_;

  mutable std::mutex state_mutex_;
  node::MemberState state_;
  const std::shared_ptr<std::atomic<node::Condition>> condition_ =
      std::make_shared<std::atomic<node::Condition>>();
};

}  // namespace etcd::member
