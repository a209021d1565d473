// LocalNode: builds the stages of one replica from the member's files, and is the Node that the
// services talk to.
//
// Owner: the server, which also owns the threads: it steps the stages - on one thread or several -
// from after open() until before close().
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "node/applying/apply_stage.h"
#include "node/applying/hashes.h"
#include "node/applying/member_reports.h"
#include "node/board.h"
#include "node/contact.h"
#include "node/disk_space/disk_alarm.h"
#include "node/disk_space/reserve.h"
#include "node/disk_space/space_meter.h"
#include "node/inboxes.h"
#include "node/maintenance/index_keeper.h"
#include "node/maintenance/index_verifier.h"
#include "node/maintenance/purger.h"
#include "node/maintenance/scrub.h"
#include "node/metrics.h"
#include "node/node.h"
#include "node/node_access.h"
#include "node/node_options.h"
#include "node/peers/ask_peer.h"
#include "node/peers/member_state.h"
#include "node/proposer.h"
#include "node/replica/membership_changes.h"
#include "node/replica/replica.h"
#include "node/snapshots/received_snapshots.h"
#include "node/start/recovery.h"
#include "node/storage/disk_stage.h"
#include "node/storage/flush_stage.h"
#include "node/waiters.h"
#include "node/worker.h"

namespace etcd::node {

class LocalNode : public Node {
 public:
  // `recovery` has the files of `options.start`. `ready` is called once, on the thread of a stage,
  // when the member has published itself.
  static Result<std::unique_ptr<LocalNode>> open(base::FileSystem& files,
                                                 const NodeOptions& options, Recovery recovery,
                                                 const NodeWakeups& wakeups,
                                                 std::function<void()> ready, base::Clock& clock,
                                                 base::Logger& logger);
  ~LocalNode() override;

  const NodeOptions& options() const { return options_; }
  NodeAccess access();
  // Whether Go's etcd was the last to run with these files.
  bool takes_over_from_go() const { return takes_over_from_go_; }

  // Each steps one stage. They return when to call again if nothing arrives.
  std::int64_t step_replica(std::int64_t now_ns);
  std::int64_t step_apply(std::int64_t now_ns) { return apply_.step(now_ns); }
  std::int64_t step_disk();
  std::int64_t step_flush();
  std::int64_t step_worker() { return worker_.step(); }

  // From the other members, any thread. A leader's snapshot comes here once its db was received.
  void receive(raft::Message message);
  // Receives the db of a leader's snapshot, on the caller's thread.
  Result<std::unique_ptr<SnapshotReceiver>> begin_receiving(const raft::SnapshotMetadata& metadata,
                                                            ForSnapshot sent) {
    return snapshots_.begin(metadata, sent);
  }
  // The transport has finished with a snapshot, or failed to send it; once for each.
  void snapshot_sent(const ReportSnapshot& report) { inboxes_.replica.push(report); }
  // The last message to the member has probably not arrived.
  void unreachable(MemberId to) { inboxes_.replica.push(ReportUnreachable{to}); }
  // The member was connected, and its process has ended.
  void gone(MemberId member) { inboxes_.replica.push(ReportGone{member}); }

  // Ends every wait for the replica with kStopped. Not while another thread steps it.
  void stop_waiting();
  // After stop_waiting() and the last step of every stage: writes what is not in the db yet, so
  // that the next start has nothing to replay, and gives the db the cluster's version. The index of
  // a large db goes to a file, which takes up to ten seconds. When it
  // returns, every callback has run that the services have given to the node.
  void close();

  // Node.
  std::unique_ptr<Proposer> make_proposer() override;
  std::unique_ptr<LeaseQuestions> make_lease_questions(std::function<void(Job)> post) override;
  std::uint64_t make_id() override { return ids_.next(); }
  mvcc::ReadViewRef view() override { return machine_->views().acquire(); }
  void add_signal(ViewSignal& signal) override { signals_.add(signal); }
  void remove_signal(ViewSignal& signal) override { signals_.remove(signal); }
  bool view_is_linearizable() override {
    return board_.reads_are_local.load(std::memory_order_acquire);
  }
  void read_barrier_for(Requester requester, base::UniqueFunction<void(Status)> done) override;
  NodeStatus status() override;
  DbStatus db_status() override;
  std::shared_ptr<const ClusterView> cluster() override { return board_.cluster.view(); }
  Integrity& integrity() override { return board_.integrity; }
  const auth::ViewCell& auth_views() const override { return board_.auth_views; }
  void on_token_events(std::function<void(const auth::TokenEvent&)> listener) override {
    apply_.on_token_events(std::move(listener));
  }
  void on_lease_expired(ExpiryListener listener) override {
    apply_.on_lease_expired(std::move(listener));
  }
  void on_member_changed(MemberListener listener) override {
    apply_.on_member_changed(std::move(listener));
  }
  void defragment(std::int64_t deadline_ns, base::UniqueFunction<void(Status)> done) override;
  void snapshot(base::UniqueFunction<void(Result<std::unique_ptr<SnapshotStream>>)> done) override;
  void hash(std::int64_t deadline_ns,
            base::UniqueFunction<void(Result<std::uint32_t>)> done) override {
    hashes_.hash_db(deadline_ns, std::move(done));
  }
  void hash_kv(Revision revision, std::int64_t deadline_ns,
               base::UniqueFunction<void(Result<HashKvResult>)> done) override {
    hashes_.hash_keys(revision, Hashes::Stored::kUse, deadline_ns, std::move(done));
  }
  void compute_hash_kv(Revision revision, std::int64_t deadline_ns,
                       base::UniqueFunction<void(Result<HashKvResult>)> done) override {
    hashes_.hash_keys(revision, Hashes::Stored::kIgnore, deadline_ns, std::move(done));
  }
  void compaction_hashes(base::UniqueFunction<void(std::vector<HashKvResult>)> done) override {
    hashes_.list_compactions(std::move(done));
  }
  void wait_compaction(base::UniqueFunction<void(Status)> done) override;
  void rank_successors(base::UniqueFunction<void(std::vector<MemberId>)> done) override {
    reports_.rank_successors(std::move(done));
  }
  void move_leader(MemberId transferee, std::int64_t deadline_ns,
                   base::UniqueFunction<void(Status)> done) override;
  void change_membership(raft::ConfChange change, std::int64_t deadline_ns,
                         base::UniqueFunction<void(Status)> done) override {
    membership_.propose(std::move(change), deadline_ns, std::move(done));
  }
  void check_learner(MemberId learner, base::UniqueFunction<void(Status)> done) override {
    membership_.check_learner(learner, std::move(done));
  }
  void run_in_background(base::UniqueFunction<void()> job) override {
    worker_.inbox().push(std::move(job));
  }

  // Calls back, on the apply thread, with a db that holds all that was applied at the call.
  void read_db(base::UniqueFunction<void(const bolt::ReadTx& db)> done);

  // Calls back, on the replica's thread, with what the state page shows.
  void state(base::UniqueFunction<void(MemberState)> done);

  // Sends the db to a member that repairs itself. Errors: kMemberNotFound; kUnhealthy unless this
  // member is sound.
  Status send_db(MemberId to);

  // A copy of raft's state. On the replica's thread.
  raft::RaftStatus raft_status() const { return replica_.raft_status(); }
  // On the apply thread.
  apply::StateMachine& machine() { return *machine_; }

 private:
  LocalNode(base::FileSystem& files, NodeOptions options, Recovery recovery, raft::Raft raft,
            const NodeWakeups& wakeups, std::function<void()> ready, base::Clock& clock,
            base::Logger& logger);
  Replica::Options replica_options();
  Replica::Outlets replica_outlets();
  FlushStage::Options flush_options(const Recovery& recovery) const;
  ApplyStage::Options apply_options();
  SpaceMeter::Dependencies meter_dependencies();
  DiskAlarm::Dependencies disk_alarm_dependencies(Wakeup& wakeup);
  void propose_alarm(const apply::AlarmRequest& request);
  void propose_nothing();
  Scrub::Dependencies scrub_dependencies();
  apply::LoadState state_loader();

  NodeOptions options_;
  base::FileSystem& files_;
  base::Clock& clock_;
  base::Logger& logger_;
  ClusterId cluster_id_;
  MemberId member_id_;
  bool takes_over_from_go_;
  // In this order: messages hold views of the state, and the stages send messages.
  std::unique_ptr<apply::StateMachine> machine_;
  Inboxes inboxes_;
  Board board_{options_.memory};
  Waiters waiters_;
  ViewSignals signals_;
  RequestIds ids_;
  Contact contact_;
  std::unique_ptr<Transport> no_transport_;
  Transport& transport_;
  std::atomic<bool> stopping_ = false;
  std::mutex wal_mutex_;  // A repair holds it while it reads the WAL.
  IoBudget budget_{options_.background_io, clock_};
  Reserve reserve_;
  ReceivedSnapshots snapshots_{
      {options_.disk.snap_folder, options_.start.db, options_.metrics.received_db},
      {files_, *machine_, board_, inboxes_.flush, reserve_, clock_, logger_}};
  MembershipChanges membership_{
      {member_id_, options_.limits.timeout_ns, ids_, waiters_, inboxes_.replica, clock_, logger_}};
  Replica replica_;
  MemberReports reports_{{cluster_id_, member_id_, std::chrono::nanoseconds(options_.election_ns),
                          options_.ask_peer, contact_, board_, machine_->views(), replica_,
                          inboxes_.replica, clock_}};
  DiskAlarm disk_alarm_;
  DiskStage disk_;
  SpaceMeter meter_;
  Purger purger_;
  FlushStage flush_;
  Scrub scrub_;
  Worker worker_;
  Hashes hashes_;
  IndexKeeper index_;
  IndexVerifier verifier_;
  ApplyStage apply_;
  StoppableJobs jobs_{worker_};
};

}  // namespace etcd::node
