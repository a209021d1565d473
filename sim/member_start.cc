// The start of a simulated member: the host of the product's Starter, and the checks of repairs.
#include <algorithm>
#include <limits>
#include <utility>

#include "policy/repair/consent.h"
#include "policy/repair/note.h"
#include "sim/member.h"
#include "sim/network.h"

namespace etcd::sim {

namespace {

constexpr int kMaxRepairsOfAMember = 3;

}  // namespace

// With another disk than the member's own, it only finds out whether the start would succeed.
class Member::Host : public member::StartHost {
 public:
  Host(Member& member, bool is_trial) : member_(member), is_trial_(is_trial) {}

  Status stand_by() override { return member_.begin_standby(); }
  void end_standby() override {
    if (is_trial_ || !member_.is_repairing()) return;
    member_.around_.network.member_ended(member_, false);
    member_.starting_->is_standing_by = false;
    ++member_.life_;
  }
  void ask(node::PeerRequest request,
           std::function<void(Result<node::PeerResponse>)> done) override {
    if (!member_.is_repairing()) return done(member_.answer_at_once(request));
    member_.around_.network.ask(member_, std::move(request), std::move(done));
  }
  Result<std::vector<cluster::InitialMember>> find_first_members() override {
    return member_.intent().node.start.initial_cluster;
  }
  cluster::ResolveUrls resolver(bool /*waits_for_dns*/) override { return std::identity(); }
  Result<member::ArchiveFacts> inspect_archive(ClusterId /*founded*/) override {
    return fail(Errc::kUnsupported);
  }
  Status restore_as_requested(const base::DirectoryLock& /*lock*/) override {
    return fail(Errc::kUnsupported);
  }
  Status restore_newest(const base::DirectoryLock& /*lock*/) override {
    return fail(Errc::kUnsupported);
  }
  Status open_node(node::NodeOptions options, policy::RepairOptions repair) override {
    if (!is_trial_) return member_.open_node(std::move(options), std::move(repair));
    base::CrashFs empty;
    TRY(node::recover(empty, options.start, base::null_logger()));
    return {};
  }

 private:
  Member& member_;
  bool is_trial_;
};

Member::Starting::Starting(Member& member, const member::Intent& intent, base::CrashFs& disk,
                           std::unique_ptr<base::DirectoryLock>& lock)
    : host(std::make_unique<Host>(member, &disk != &member.disk_)),
      starter(intent, std::nullopt, {disk, lock, *host, wakeup, member.clock_, member.logger_}) {}

Member::Starting::~Starting() = default;

bool Member::has_repair_pages() const {
  return !runs_without_index_files() && number() <= around_.profile.members_with_pages;
}

// A call reaches the storage also if this process has ended by then.
policy::WitnessOptions Member::witness_options() {
  Tickets* const tickets = around_.tickets;
  if (tickets == nullptr) return {};
  const auto run_apart = [this, tickets](const std::function<void()>& work,
                                         const std::function<void()>& deliver) {
    around_.scheduler.after(tickets->delay_ns(), [=, this] {
      work();
      around_.scheduler.after(tickets->delay_ns(),
                              [=, this] { run([&](node::LocalNode&) { deliver(); }); });
    });
  };
  return {.location = "simulated",
          .store = std::shared_ptr<ticket::Store>(tickets, [](const ticket::Store*) {}),
          .access = {.run_apart = run_apart},
          .random = [this] { return rng_.next(); }};
}

policy::RepairOptions Member::repair_options() {
  const Profile& profile = around_.profile;
  policy::RepairOptions options{.peer_urls = {peer_url()},
                                .process = static_cast<std::uint64_t>(number()) << 32 | life_};
  options.is_replica = profile.replicas && origin_.join;
  options.witness = witness_options();
  options.restart_for_recovery = [this] {
    around_.scheduler.after(kMillisecond, [this, life = life_] {
      if (life != life_) return;
      const std::uint64_t power_loss_at = power_loss_at_;
      end(false);
      disk_.lose_power_at(power_loss_at_ = power_loss_at);
      start();
    });
  };
  if (!profile.repairs || !has_repair_pages()) return options;
  options.restart = [] { throw ProcessRestarts(); };
  options.remove_absent_after = std::chrono::nanoseconds(profile.remove_absent_after_ns);
  options.expects_removals = profile.remove_absent_after_ns > 0;
  if (!profile.joins) return options;
  for (const cluster::InitialMember& founder : origin_.initial_cluster)
    options.join.push_back(founder.peer_urls.front());
  return options;
}

std::unique_ptr<Archivist> Member::make_archivist() {
  return std::make_unique<Archivist>(
      number(), static_cast<std::uint64_t>(number()) << 32 | life_,
      Archivist::Dependencies{
          .storage = *around_.archive,
          .scheduler = around_.scheduler,
          .disk = disk_,
          .clock = clock_,
          .log = logger_,
          .ask_peer = std::bind_front(&Network::ask, &around_.network, std::ref(*this)),
          .remembered = remembered_settings_,
          .has_disk_failed = [this] { return has_had_disk_error_ || has_lost_power(); },
          .violation = [this](const std::string& what) { around_.violation(*this, what); }});
}

// An operator who has added the member gives it the list of that moment.
member::Intent Member::intent() {
  member::Intent intent{.node = options(),
                        .repair = repair_options(),
                        .is_new = !origin_.join,
                        .may_bootstrap = !origin_.join};
  if (!origin_.join) return intent;
  for (const cluster::Member& one : origin_.join->members) {
    const bool is_self = one.id == origin_.join->local_id;
    intent.node.start.initial_cluster.push_back(
        {is_self ? origin_.name : cluster::to_hex(one.id), one.peer_urls});
  }
  return intent;
}

// A start without a standby takes no time, so the scenes can count on a member that they start.
Result<node::PeerResponse> Member::answer_at_once(const node::PeerRequest& request) const {
  if (request.target == "/version") return node::PeerResponse{200, R"({"etcdcluster":"3.7.0"})"};
  std::vector<cluster::Member> members = around_.ask_members();
  if (origin_.join) {
    // The list is that of its addition, but for what the cluster has heard from this member since.
    const std::vector<cluster::Member> present = std::exchange(members, origin_.join->members);
    const auto self = std::ranges::find(present, origin_.join->local_id, &cluster::Member::id);
    if (self != present.end()) members.back().client_urls = self->client_urls;
  }
  const ClusterId cluster = origin_.join ? origin_.join->cluster_id : ClusterId(1);
  return node::PeerResponse{200, cluster::member_list_json(members), cluster};
}

Status Member::try_empty_disk() {
  base::CrashFs empty;
  std::unique_ptr<base::DirectoryLock> lock;
  member::Intent plain = intent();
  plain.repair.join.clear();
  Starting trial(*this, plain, empty, lock);
  do trial.starter.step();
  while (trial.wakeup.consume());
  return trial.starter.outcome().value_or(fail(Errc::kTimeout));
}

// With a new db at hand the start takes no time here, so the restart stands for the whole absence.
void Member::restart_itself() {
  end(has_lost_power());
  const Result<policy::RepairNote> repair = policy::read_note(disk_, "/data");
  is_away_by_choice_ = repair && repair->pending && !repair->pending->fault.is_fatal &&
                       repair->pending->kind == policy::RepairKind::kNewDb;
  if (is_away_by_choice_) around_.left(*this);
  restart_after(200 * kMillisecond);
}

Status Member::begin_standby() {
  if (has_lost_power()) return fail(Errc::kIo);
  const std::optional<member::Repair>& repair = starting_->starter.repair();
  const policy::RepairNote::Pending* const pending = repair ? &*repair->note.pending : nullptr;
  note("begins to repair or join", repair ? static_cast<std::uint64_t>(pending->kind) : 9);
  if (starting_->has_repaired && !damaged_)
    around_.violation(*this, "cannot start after its repair");
  starting_->is_standing_by = starting_->has_stood_by = true;
  starting_->had_log = wal::exists(disk_, "/data/member/wal");
  starting_->is_repair = repair.has_value();
  if (around_.profile.interrupts_repairs && !is_healed_) interrupt_repair();
  return {};
}

Status Member::open_node(node::NodeOptions options, policy::RepairOptions repair) {
  if (has_lost_power()) return fail(Errc::kIo);
  const std::optional<cluster::Bootstrap>& join = options.start.join;
  const bool had_log = std::exchange(starting_->had_log, false);
  if (std::exchange(starting_->has_stood_by, false)) {
    note("ends its repair or joins", join ? join->local_id.value : 0);
    const bool has_log = wal::exists(disk_, "/data/member/wal");
    if (had_log && !has_log && !faulted_ && !around_.was_removed(id_))
      around_.violation(*this, "has dropped its log while it was a member");
    if (!join && !has_log && (starting_->is_repair || !lost_ids_.empty()))
      around_.violation(*this, "founds a second cluster");
    if (join && join->local_id != id_) {
      id_ = join->local_id;
      around_.network.add(*this);
      promise_.reset();
    }
    starting_->has_repaired = starting_->is_repair && !repair.known_fault;
    if (!repair.known_fault) {
      has_damaged_db_ = false;
      may_differ_ = may_exit();
      has_damaged_log_ = damaged_ = damaged_ && !join && has_damaged_log_;
    }
  }
  if (around_.archive != nullptr) archivist_ = make_archivist();
  options.apply.archive = archivist_.get();
  // Only damage that a scene has made may be repaired. Any other fault is a violation.
  if (!damaged_ || !around_.profile.repairs) options.start.on_fault = [](const node::Fault&) {};
  const node::NodeWakeups wakeups{wakeups_[kReplica], wakeups_[kApply], wakeups_[kDisk],
                                  wakeups_[kFlush], wakeups_[kWorker]};
  try {
    TRY_ASSIGN(managed_, policy::ManagedNode::open(options, std::move(repair),
                                                   {disk_, wakeups, [] {}, clock_, logger_}));
    node_ = &managed_->node();
  } catch (const ProcessEnded&) {
    return fail(Errc::kIo, last_words_->last());
  }
  return {};
}

void Member::interrupt_repair() {
  if (rng_.one_in(3)) lose_power_in(1 + rng_.below(30));
  if (!rng_.one_in(4)) return;
  around_.scheduler.after(static_cast<std::int64_t>(rng_.below(kSecond)), [this, life = life_] {
    if (life != life_) return;
    end(rng_.one_in(2));
    restart_after(static_cast<std::int64_t>(rng_.below(2 * kSecond)));
  });
}

void Member::run_process(const std::function<void()>& work) {
  if (!is_repairing()) return run([&](node::LocalNode&) { work(); });
  faulted_ = false;
  work();
  if (has_lost_power()) {
    end(true);
    return restart_after(static_cast<std::int64_t>(rng_.below(kSecond)));
  }
  if (starting_->wakeup.consume()) step_start_at(around_.scheduler.now_ns() + work_ns(kWorker));
}

void Member::step_start_at(std::int64_t at_ns) {
  if (starting_->step_at_ns != 0 && starting_->step_at_ns <= at_ns) return;
  starting_->step_at_ns = at_ns;
  around_.scheduler.at(at_ns, [this, at_ns, life = life_] {
    if (life != life_ || starting_->step_at_ns != at_ns) return;
    faulted_ = false;
    step_start();
  });
}

void Member::step_start() {
  member::Starter& starter = starting_->starter;
  starting_->step_at_ns = 0;
  std::int64_t again_ns = starter.step();
  while (!is_repairing() && !starter.outcome() && starting_->wakeup.consume())
    again_ns = starter.step();
  if (has_lost_power()) {
    const bool was_in_standby = is_repairing() || starting_->has_stood_by;
    end(true);
    if (was_in_standby) restart_after(static_cast<std::int64_t>(rng_.below(kSecond)));
    return;
  }
  if (starter.outcome()) return end_start(Status(*starter.outcome()));
  if (!is_repairing()) return around_.violation(*this, "waits in its start without a standby");
  if (starting_->had_log && !wal::exists(disk_, "/data/member/wal") && !faulted_ &&
      !around_.was_removed(id_))
    return around_.violation(*this, "has dropped its log while it was a member");
  const std::int64_t now_ns = around_.scheduler.now_ns();
  if (starting_->wakeup.consume()) step_start_at(now_ns + work_ns(kWorker));
  if (again_ns == std::numeric_limits<std::int64_t>::max()) return;
  step_start_at(
      std::max(host_clock_.world_ns(again_ns + clock_.paused_ns()), now_ns + kMillisecond));
}

void Member::end_start(const Status& outcome) {
  const bool has_repaired = starting_->has_repaired;
  starting_.reset();
  if (outcome) {
    // An interrupted repair is repeated, so the note has the only exact count.
    if (has_repaired && ++repairs_ > kMaxRepairsOfAMember && !around_.profile.interrupts_repairs &&
        around_.profile.remove_absent_after_ns == 0)
      around_.violation(*this, "repairs itself more than three times a day");
    return begin_running();
  }
  lock_.reset();
  note("exits at its start", static_cast<std::uint64_t>(outcome.error().code));
  const bool is_at_limit = outcome.error().code == Errc::kTooManyRequests;
  if (faulted_ || is_at_limit || may_exit()) return restart_after(kSecond);
  if (damaged_ && !around_.profile.repairs) return give_up();
  around_.violation(*this, "can't start: " + describe(outcome.error()));
}

Result<std::unique_ptr<node::SnapshotReceiver>> Member::begin_receiving(
    const raft::Message& message) {
  const auto& metadata = std::get<raft::InstallSnapshot>(message.body).snapshot.metadata;
  return is_repairing() ? starting_->starter.begin_receiving(metadata)
                        : managed_->begin_receiving(metadata, node::purpose_of(message));
}

void Member::lose_files(const std::string& path) {
  note("loses files", path.size());
  (void)disk_.remove_all(path);
  disk_.sync_all();
  if (wal::exists(disk_, "/data/member/wal")) return;
  lost_ids_.push_back(id_);
  damaged_ = has_damaged_log_ = true;
}

DiskImage Member::copy_disk() {
  DiskImage image;
  for (const std::string folder : {"/data/member/snap", "/data/member/wal"}) {
    for (const std::string& name : disk_.list(folder).value_or(std::vector<std::string>()))
      image[base::join_path(folder, name)] = disk_.contents(base::join_path(folder, name));
  }
  if (const std::string note = datadir::Paths("/data").witness_note(); disk_.exists(note))
    image[note] = disk_.contents(note);
  return image;
}

void Member::replace_disk(const DiskImage& image) {
  note("gets another disk", image.size());
  promise_.reset();
  (void)disk_.remove_all("/data");
  for (const auto& [path, bytes] : image) {
    (void)disk_.make_directories(base::parent_path(path));
    if (const auto file = disk_.open(path, base::OpenMode::kCreateTruncate))
      (void)(*file)->pwrite(0, bytes);
  }
  disk_.sync_all();
}

void Member::give_consent() {
  note("gets the operator's consent");
  if (const Status given = policy::give_consent(disk_, "/data", policy::unix_seconds(clock_));
      !given)
    return around_.violation(*this, "gets no consent: " + describe(given.error()));
  if (is_up() && node_->integrity().is_fenced()) return;
  if (is_up() || is_repairing()) end(false);
  start();
}

void Member::set_scaled_down(bool is_scaled_down) {
  removed_ = is_scaled_down;
  if (is_scaled_down && (is_up() || is_repairing())) end(false);
}

void Member::zero_repair_note() {
  note("gets a zeroed note");
  expect_difference();
  const std::string path = datadir::Paths("/data").repair_note();
  if (const auto file = disk_.open(path, base::OpenMode::kCreateTruncate))
    (void)(*file)->pwrite(0, std::string(300, '\0'));
  disk_.sync_all();
}

// The operator has fixed the disk.
void Member::forget_repairs() {
  repairs_ = 0;
  (void)disk_.remove(datadir::Paths("/data").repair_note());
}

}  // namespace etcd::sim
