// Member: one member of the simulated cluster - the product's own node, made and recovered by its own code, on a disk, a clock and a network that the
// simulator owns. Its stages are stepped one at a time, each as late as its work takes.
//
// Owner: the World. Everything that runs the node's code goes through run(), which notices when the process has ended on the way.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/rng.h"
#include "base/running_clock.h"
#include "base/testing/crash_fs.h"
#include "member/start/starter.h"
#include "node/local_node.h"
#include "policy/managed_node.h"
#include "sim/archivist.h"
#include "sim/event_loop.h"
#include "sim/profile.h"
#include "sim/scheduler.h"
#include "sim/sim_clock.h"
#include "sim/tickets.h"
#include "sim/trace.h"

namespace etcd::sim {

class Member;
class Network;

inline constexpr const char* kToken = "simulated";
inline constexpr int kMaxLearners = 3;
// The contents of a disk's files, by path.
using DiskImage = std::map<std::string, std::string>;

// What the members of a world share.
struct Surroundings {
  Scheduler& scheduler;
  Trace& trace;
  Network& network;
  const Profile& profile;
  SharedArchive* archive;  // null: there is none
  std::function<void(Member&)> ending;                         // its process is about to go: who is connected to it lets go
  std::function<void(Member&)> ended;                          // its process is gone: who waits for it waits in vain
  std::function<void(Member&)> applied;                        // its state machine went on
  std::function<void(Member&)> damaged;                        // it has noticed that its disk is damaged, and does not run
  std::function<void(const Member&, const std::string&)> violation;
  std::function<std::vector<cluster::Member>()> ask_members;   // what a member that is up says who is in the cluster; empty if none is
  std::function<void(Member&)> left = {};          // It has left for a repair by choice.
  std::function<bool(MemberId)> was_removed = {};  // Some member has applied that removal.
  Tickets* tickets = nullptr;                      // It is null without a witness.
};

// How a member came to be.
struct Origin {
  int number = 1;  // from 1
  std::string name;
  std::vector<cluster::InitialMember> initial_cluster;  // of the cluster it was started with, or
  std::optional<cluster::Bootstrap> join;               // the running one that it joins
};

enum class DiskTrouble : std::uint8_t { kNone, kErrors, kFull, kFailingSync };

class Member : public node::Transport {
 public:
  Member(Surroundings& around, Origin origin, std::uint64_t seed);
  ~Member() override;

  int number() const { return origin_.number; }
  const std::string& name() const { return origin_.name; }
  std::string peer_url() const { return "http://" + origin_.name + ":2380"; }
  MemberId id() const { return id_; }
  bool is_up() const { return node_ != nullptr; }
  // Its start has the peer port open, to repair the member or to join.
  bool is_repairing() const { return starting_ && starting_->is_standing_by; }
  bool is_away_by_choice() const { return is_away_by_choice_; }
  // Go's members have none, and never repair themselves.
  bool has_repair_pages() const;
  const std::vector<cluster::InitialMember>& founders() const { return origin_.initial_cluster; }
  bool is_removed() const { return removed_; }
  // Grows with each start: what belongs to an earlier life is void.
  std::uint64_t life() const { return life_; }
  // Only while it is up, and only inside run().
  node::LocalNode& node() { return *node_; }
  policy::ManagedNode& managed_node() { return *managed_; }
  raft::RaftStatus raft_status() const { return node_->raft_status(); }
  EventLoop& loop() { return *loop_; }
  // Null if the world has no archive.
  const Archivist* archivist() const { return archivist_.get(); }
  base::CrashFs& disk() { return disk_; }
  SimClock& clock() { return host_clock_; }
  std::int64_t monotonic_ns() { return clock_.monotonic_ns(); }
  // In the world's time; it may have passed.
  std::int64_t paused_until_ns() const { return paused_until_ns_; }

  void start();
  // As the only member of its cluster (--force-new-cluster).
  void start_alone();
  // The process is gone: with `power_lost` also what was not synced, each thing or not.
  void end(bool power_lost);
  // It is asked to end, as by an operator, and writes what is not in its db yet.
  void stop();
  // It will start by itself after a while.
  void restart_after(std::int64_t delay_ns);
  // What a start on an empty disk would come to, with the others up as they are; the member itself stays as it is. Only while it is down.
  Status try_empty_disk();
  // Runs something of the node, if it is up.
  void run(const std::function<void(node::LocalNode&)>& work);
  // The same for the node or the standby, whichever runs.
  void run_process(const std::function<void()>& work);
  // Only inside run_process().
  Result<std::unique_ptr<node::SnapshotReceiver>> begin_receiving(const raft::Message& message);
  void deliver(raft::Message message);
  node::Link link(MemberId member) const override;
  std::int64_t priority() const;
  // Answers a request to its peer port. `respond` is not called if the process ends first.
  void serve(const node::PeerRequest& request,
             std::function<void(const Result<node::PeerResponse>&)> respond);
  // It has not taken a leader's snapshot. Only its disk may be the reason: no member sends a bad one.
  void check_refusal(const Error& error);
  // In this life it is another program, which has no state page either.
  bool runs_without_index_files() const;
  // While it is down, its peer port says that it has no data.
  void answer_as_empty(bool is_empty) { answers_as_empty_ = is_empty; }
  // It is up and knows of an alarm for want of space.
  bool has_no_space();

  // Trouble.
  void pause(std::int64_t ns);
  void slow_disk(std::int64_t until_ns, std::int64_t factor);
  // Nothing that is written gets there before it answers again.
  void hang_disk(std::int64_t ns) { hung_until_ns_ = around_.scheduler.now_ns() + ns; }
  // Only the WAL hangs, as on a disk of its own: the db can be written meanwhile.
  void hang_log(std::int64_t ns) { log_hung_until_ns_ = around_.scheduler.now_ns() + ns; }
  void trouble_disk(DiskTrouble trouble, std::int64_t until_ns);
  void lose_power_in(std::uint64_t operations);
  void disarm_power_loss() { disk_.lose_power_at(power_loss_at_ = UINT64_MAX); }
  // As a Go member's log after a power loss: the newest entries are gone, and the db has them. Only
  // while it is down.
  void shorten_log(std::uint64_t entries);
  // Flips a bit of what its log holds at rest. Only while it is down. A start that notices is no violation: the member stays down.
  void damage_log();
  // The caller has damaged its db while it was down. It may start, and then has to notice.
  void expect_damaged_db() { damaged_ = has_damaged_db_ = true; }
  bool has_damaged_db() const { return has_damaged_db_; }
  // The caller makes its state differ from the others', so it may be fenced.
  void expect_difference() { may_differ_ = true; }
  void expect_no_difference() { may_differ_ = false; }
  bool may_differ() const { return may_differ_; }
  // A file or a folder is gone. Only while the member is down.
  void lose_files(const std::string& path);
  void forget_repairs();
  // Only while the member is down. Its next start must be fenced.
  void zero_repair_note();
  // The member must be down for these two. What it had promised is forgotten with the old disk.
  DiskImage copy_disk();
  void replace_disk(const DiskImage& image);
  // Does what `etcdutl rejoin` does, and restarts the member unless it is fenced.
  void give_consent();
  void repeat_last_offer();  // It is the last ticket that the partner has offered.
  // A pod that is scaled down stops, and keeps its volume.
  void set_scaled_down(bool is_scaled_down);
  void heal();
  // A member that has been told of its removal, or has none any more, stays down.
  void remove() { removed_ = true; }

  // node::Transport.
  void send(std::vector<raft::Message> messages) override;
  void send_snapshot(node::OutgoingSnapshot snapshot) override;
  void members_changed(std::shared_ptr<const cluster::View> members) override;

 private:
  enum Stage : std::size_t { kReplica, kApply, kDisk, kFlush, kWorker, kStages };
  class LastWords : public base::LogSink {
   public:
    void write(std::string_view line) override { last_ = line; }
    const std::string& last() const { return last_; }

   private:
    std::string last_;
  };
  // It is thrown where the process would have ended.
  struct ProcessEnded {};
  // It is thrown where the process would have restarted itself.
  struct ProcessRestarts {};
  class Host;
  // A start that has not opened the node yet.
  struct Starting {
    Starting(Member& member, const member::Intent& intent, base::CrashFs& disk,
             std::unique_ptr<base::DirectoryLock>& lock);
    ~Starting();

    std::unique_ptr<Host> host;
    node::Wakeup wakeup;
    member::Starter starter;
    std::int64_t step_at_ns = 0;
    bool is_standing_by = false;
    bool has_stood_by = false;
    bool had_log = false;
    bool is_repair = false;
    bool has_repaired = false;
  };
  // What it had made durable when its process ended: others may count on it.
  struct Promise {
    LogIndex last;
    std::optional<Term> term;  // with `vote`; nothing if a newer one was on its way to disk
    MemberId vote;
    LogIndex members_changed;  // The last applied membership change is at this index or later.
  };

  node::NodeOptions options();
  void begin_running();
  // These are in member_start.cc.
  member::Intent intent();
  policy::RepairOptions repair_options();
  policy::WitnessOptions witness_options();
  std::unique_ptr<Archivist> make_archivist();
  void restart_itself();
  Status begin_standby();
  Status open_node(node::NodeOptions options, policy::RepairOptions repair);
  Result<node::PeerResponse> answer_at_once(const node::PeerRequest& request) const;
  void interrupt_repair();
  void step_start();
  void step_start_at(std::int64_t at_ns);
  void end_start(const Status& outcome);

  // This is in member_pages.cc.
  std::string last_offer_;
  void serve_witness(const std::string& body,
                     std::function<void(const Result<node::PeerResponse>&)> respond);

  base::Logger logger();
  std::optional<base::Fault> fault(const base::FileOperation& operation);
  void after_work(bool ended);
  void give_up();
  std::string log_file_to_damage();
  void follow_members();
  void remember_promise();
  void check_promise();
  void check_index();
  void put_back_index_files();
  void check_db_file();
  // Beside a second history a member may exit, as etcd does. Its service restarts it.
  bool may_exit() const { return may_differ_ && around_.profile.scene == Scene::kSecondHistory; }
  bool has_lost_power() const { return disk_.operations() >= power_loss_at_; }
  void wake_stages();
  void schedule(std::size_t stage, std::int64_t at_ns);
  void step(std::size_t stage);
  void archive_later(Archivist::Thread thread, std::int64_t delay_ns);
  void tick_clock();
  std::int64_t work_ns(std::size_t stage);
  void note(const char* what, std::uint64_t a = 0, std::uint64_t b = 0);

  Surroundings& around_;
  Origin origin_;
  MemberId id_;
  base::Rng rng_;
  SimClock host_clock_;
  base::RunningClock clock_{host_clock_};
  base::CrashFs disk_;
  std::int64_t sync_ns_;  // This is the mean time that a sync takes on this disk.
  std::shared_ptr<LastWords> last_words_;
  base::Logger logger_;

  std::array<node::Wakeup, kStages> wakeups_;
  std::array<std::int64_t, kStages> step_at_{};  // 0: not asked for
  std::unique_ptr<policy::ManagedNode> managed_;
  node::LocalNode* node_ = nullptr;  // It belongs to `managed_`.
  std::unique_ptr<base::DirectoryLock> lock_;
  std::unique_ptr<Starting> starting_;
  std::vector<MemberId> lost_ids_;  // It has lost its log under these.
  int repairs_ = 0;
  bool is_away_by_choice_ = false;
  bool is_healed_ = false;
  bool has_had_disk_error_ = false;
  bool has_damaged_log_ = false;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Archivist> archivist_;
  policy::SettingsByVoter remembered_settings_;  // See Archivist::Dependencies.
  std::uint64_t life_ = 0;
  // Of the life before, by path, which runs without them.
  std::map<std::string, std::string> index_files_;
  bool is_forced_ = false;  // starts as the only member
  bool answers_as_empty_ = false;
  bool removed_ = false;
  bool damaged_ = false;  // a bit was flipped
  bool has_damaged_db_ = false;
  bool may_differ_ = false;
  bool broken_ = false;   // and it has noticed
  std::optional<Promise> promise_;
  raft::SnapshotMetadata position_;  // This is where the last step of the apply stage has ended.
  LogIndex members_changed_;
  bool ending_ = false;   // the process is being taken down: nothing it does has an effect
  bool stopping_ = false;  // nothing that it sends leaves the machine any more
  bool faulted_ = false;  // the disk has failed it in this run()

  std::int64_t paused_until_ns_ = 0;
  std::int64_t slow_until_ns_ = 0;
  std::int64_t slow_factor_ = 1;
  std::int64_t hung_until_ns_ = 0;
  std::int64_t log_hung_until_ns_ = 0;
  DiskTrouble trouble_ = DiskTrouble::kNone;
  std::int64_t trouble_until_ns_ = 0;
  std::uint64_t power_loss_at_ = UINT64_MAX;
};

raft::RaftStatus status_of(Member& member);

// One of those that are up, null if none is.
Member* any_up(const std::vector<std::unique_ptr<Member>>& members, base::Rng& rng);

// Whether what was asked of a member may have been done, or may still be, though it failed with this.
bool may_have_happened(const Error& error);

}  // namespace etcd::sim
