#include "sim/member.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "apply/snapshot.h"
#include "base/plant.h"
#include "bolt/meta.h"
#include "cluster/bootstrap.h"
#include "mvcc/testing/index_lines.h"
#include "sim/go_member.h"
#include "sim/network.h"
#include "wal/record.h"

namespace etcd::sim {

namespace {

MemberId id_of(const Origin& origin) {
  if (origin.join) return origin.join->local_id;
  const auto bootstrap = cluster::bootstrap(origin.initial_cluster, kToken, origin.name);
  return bootstrap ? bootstrap->local_id : MemberId(0);
}

std::int64_t drift_of(const Profile& profile, base::Rng& rng) {
  const std::int64_t most = static_cast<std::int64_t>(profile.clock_drift_ppm);
  return static_cast<std::int64_t>(rng.below(2 * profile.clock_drift_ppm + 1)) - most;
}

std::int64_t sync_ns_of(const Profile& profile, base::Rng& rng) {
  if (profile.slow_sync_ns <= profile.sync_ns || !rng.one_in(3)) return profile.sync_ns;
  const auto spread = static_cast<std::uint64_t>(profile.slow_sync_ns - profile.sync_ns);
  return profile.sync_ns + static_cast<std::int64_t>(rng.below(spread));
}

// A byte of the head of one of the log's frames, which begin one behind the other.
std::size_t place_in_a_head(const std::string& bytes, std::size_t used, base::Rng& rng) {
  constexpr std::size_t kHeadBytes = 8;
  std::vector<std::size_t> heads = {0};
  for (;;) {
    const wal::FrameSize frame = wal::FrameSize::decode(std::string_view(bytes).substr(heads.back(), kHeadBytes));
    if (frame.record == 0 || frame.total() + kHeadBytes > used - heads.back()) break;
    heads.push_back(heads.back() + frame.total());
  }
  return heads[rng.below(heads.size())] + rng.below(kHeadBytes);
}

}  // namespace

Member::Member(Surroundings& around, Origin origin, std::uint64_t seed)
    : around_(around),
      origin_(std::move(origin)),
      id_(id_of(origin_)),
      rng_(seed),
      host_clock_(around.scheduler, drift_of(around.profile, rng_)),
      disk_(base::Rng(rng_.next())),
      sync_ns_(sync_ns_of(around.profile, rng_)),
      last_words_(std::make_shared<LastWords>()),
      logger_(logger()) {
  if (around.profile.go_members) make_db_with_stranger(disk_, "/data/member/snap");
  tick_clock();
}

Member::~Member() {
  if (is_up() || is_repairing()) end(false);
}

void Member::tick_clock() {
  clock_.tick();
  around_.scheduler.after(std::chrono::nanoseconds(base::RunningClock::kTick).count(),
                          [this] { tick_clock(); });
}

base::Logger Member::logger() {
  base::Logger logger(last_words_, base::LogLevel::kFatal, base::LogFormat::kJson, clock_);
  logger.on_fatal([] { throw ProcessEnded(); });
  return logger;
}

void Member::note(const char* what, std::uint64_t a, std::uint64_t b) { around_.trace.add(around_.scheduler.now_ns(), number(), what, a, b); }

node::NodeOptions Member::options() {
  const Profile& profile = around_.profile;
  node::NodeOptions options;
  options.name = origin_.name;
  options.advertise_client_urls = {"http://" + origin_.name + ":2379"};
  options.start.data_folder = "/data";
  options.start.name = origin_.name;
  options.start.initial_cluster = origin_.initial_cluster;
  options.start.initial_cluster_token = kToken;
  options.start.wal.segment_bytes = profile.segment_bytes;
  options.start.wal.zero_fill_bytes = number() % 2 == 1 ? 16 << 10 : 0;
  options.start.wal.retries_writes = true;
  options.start.wal.marker_key = 0x5eed + static_cast<std::uint64_t>(number());
  options.start.db.map_bytes = std::uint64_t{256} << 20;
  options.start.db.growth_bytes = 64 << 10;
  options.start.db.no_sync = PLANTED(db_commits_are_not_durable);
  options.space.spare_bytes = 64 << 10;
  if (!runs_without_index_files()) options.scrub.interval = std::chrono::seconds(3);
  options.start.machine.quota_bytes = profile.quota_bytes * (number() % 2 == 1 ? 1 : 4);
  options.space.quota_bytes = static_cast<std::uint64_t>(options.start.machine.quota_bytes);
  options.start.machine.store.compaction_deletes_per_flush = profile.compaction_deletes;
  options.start.machine.store.max_verified_db_bytes = 0;  // Each db counts as large.
  options.start.machine.max_learners = kMaxLearners;
  options.start.machine.lease.checkpoints = profile.lease_checkpoints;
  options.start.machine.lease.checkpoint_interval_s = 1;
  options.start.machine.persist_checkpoints = profile.lease_checkpoints;
  options.heartbeat_ns = profile.heartbeat_ns;
  options.election_ns = 10 * profile.heartbeat_ns;
  options.pre_vote = profile.pre_vote;
  if (has_repair_pages()) options.leader_priority = priority();
  options.max_message_bytes = profile.max_message_bytes;
  options.max_apply_ahead_bytes = profile.apply_ahead_bytes;
  if (profile.raft_log_bytes != 0)
    options.memory->set_ceiling(base::MemoryKind::kRaftLog, profile.raft_log_bytes);
  options.apply.checkpoints.flush_interval_ns = profile.flush_interval_ns;
  options.apply.checkpoints.snapshot_count = profile.snapshot_count;
  options.apply.checkpoints.catchup_entries = profile.catchup_entries;
  options.apply.checkpoints.forget_interval = profile.forget_interval;
  options.index = {.least_db_bytes = 0, .revisions = profile.index_revisions};
  options.start.uses_index_files = !runs_without_index_files();
  options.start.force_new_cluster = is_forced_;
  options.transport = this;
  if (has_repair_pages())
    options.ask_peer = std::bind_front(&Network::ask, &around_.network, std::ref(*this));
  return options;
}

void Member::start() {
  if (is_up() || is_repairing() || removed_ || broken_) return;
  ++life_;
  faulted_ = false;
  if (!has_damaged_db_) check_db_file();
  if (runs_without_index_files() && !has_damaged_db_)
    drop_page_sums(disk_, "/data/member/snap/db", rng_);
  disk_.set_fault_rule([this](const base::FileOperation& operation) { return fault(operation); });
  note("starts", life_);
  put_back_index_files();
  starting_ = std::make_unique<Starting>(*this, intent(), disk_, lock_);
  step_start();
}

void Member::begin_running() {
  step_at_.fill(0);
  is_away_by_choice_ = false;
  check_promise();
  position_ = node_->machine().log_position();
  members_changed_ = LogIndex(0);
  if (!has_damaged_db_) check_index();
  loop_ = std::make_unique<EventLoop>(*this, around_.scheduler, rng_.next());
  for (std::size_t stage = 0; stage < kStages; ++stage) schedule(stage, around_.scheduler.now_ns() + work_ns(stage));
  if (!archivist_) return;
  archivist_->start(*node_);
  archive_later(Archivist::Thread::kLog, 0);
  archive_later(Archivist::Thread::kWork, 0);
}

void Member::archive_later(Archivist::Thread thread, std::int64_t delay_ns) {
  around_.scheduler.after(delay_ns, [this, thread, life = life_] {
    if (life != life_) return;
    std::int64_t next_ns = std::min(paused_until_ns_ - around_.scheduler.now_ns(), kSecond);
    if (next_ns <= 0) run([&](node::LocalNode&) { next_ns = archivist_->poll(thread); });
    if (life == life_) archive_later(thread, next_ns);
  });
}

void Member::start_alone() {
  is_forced_ = true;
  start();
  is_forced_ = false;
}

void Member::shorten_log(std::uint64_t entries) {
  note("loses entries", entries);
  promise_.reset();
  sim::shorten_log(disk_, "/data/member/wal", entries);
}

void Member::give_up() {
  note("finds its disk damaged", life_);
  broken_ = true;
  around_.damaged(*this);
}

void Member::follow_members() {
  const raft::SnapshotMetadata before = std::exchange(position_, node_->machine().log_position());
  if (position_.conf_state != before.conf_state) members_changed_ = before.index.next();
}

void Member::remember_promise() {
  if (!node_) return;
  const raft::RaftStatus status = node_->raft_status();
  promise_ = {
      .last = status.durable, .term = {}, .vote = status.vote, .members_changed = members_changed_};
  if (status.unpersisted_batches == 0) promise_->term = status.term;
}

// Damage or not: a member that starts has all that it was known to have.
void Member::check_promise() {
  if (!promise_) return;
  const raft::RaftStatus status = node_->raft_status();
  if (status.last < promise_->last) {
    return around_.violation(*this, "has forgotten entries that were durable: its log ends at " + std::to_string(status.last.value) + ", it was durable up to " +
                                        std::to_string(promise_->last.value));
  }
  if (status.last < promise_->members_changed) {
    return around_.violation(*this, "has forgotten a membership change that it had applied");
  }
  if (!promise_->term || status.term > *promise_->term) return;
  const bool has_forgotten_vote = promise_->vote != MemberId(0) && status.vote != promise_->vote;
  if (status.term < *promise_->term || has_forgotten_vote) around_.violation(*this, "has forgotten its vote");
}

// Should the newest meta page rot, the other one is opened: the file has to reach as far as either
// says.
void Member::check_db_file() {
  const std::string path = "/data/member/snap/db";
  if (!disk_.exists(path)) return;
  const std::string file = disk_.contents(path);
  const auto check = [&](const std::optional<bolt::Meta>& meta) {
    if (!meta || meta->high_water.value * meta->page_size <= file.size()) return;
    around_.violation(*this, "has a db that is shorter than one of its meta pages says");
  };
  const auto first = bolt::parse_meta(file);
  check(first);
  if (first) check(bolt::parse_meta(std::string_view(file).substr(first->page_size)));
}

// Every third life is that of another program.
bool Member::runs_without_index_files() const {
  return around_.profile.go_members && life_ % 3 == 2;
}

// Such a program removes the files. But a copy of the folder may have been older than its db.
void Member::put_back_index_files() {
  const std::string folder = "/data/member/snap";
  for (const auto& [path, bytes] : std::exchange(index_files_, {})) {
    const auto file = disk_.open(path, base::OpenMode::kCreateTruncate);
    if (file) (void)(*file)->pwrite(0, bytes);
  }
  const auto names = disk_.list(folder);
  if (!names || !runs_without_index_files()) return;
  for (const std::string& name : *names) {
    const std::string path = base::join_path(folder, name);
    if (apply::index_file_id(name)) index_files_[path] = disk_.contents(path);
  }
}

// However it came about: the index is the one that the db's records give.
void Member::check_index() {
  const std::string difference = mvcc::testing::difference_from_records(node_->machine().store());
  if (difference.empty()) return;
  around_.violation(*this, "has begun with another index than its db has: " + difference);
}

// The newest segment holds what matters most, and the head of a frame says how to read what follows.
void Member::damage_log() {
  const std::string path = log_file_to_damage();
  const std::string bytes = path.empty() ? std::string() : disk_.contents(path);
  const std::size_t used = bytes.find_last_not_of('\0') + 1;
  if (used == 0) return;
  const std::size_t place = path.ends_with(".wal") && rng_.one_in(3) ? place_in_a_head(bytes, used, rng_) : rng_.below(used);
  const char flipped = static_cast<char>(bytes[place] ^ (1 << rng_.below(8)));
  // That is as a write leaves it that failed one byte early: nobody can tell.
  if (place + 1 == used && flipped == '\0') return;
  disk_.corrupt(path, place, {&flipped, 1});
  damaged_ = has_damaged_log_ = true;
  note("has a bit flipped at", place, used);
}

std::string Member::log_file_to_damage() {
  std::vector<std::string> segments, others;
  for (const std::string folder : {"/data/member/wal", "/data/member/snap"}) {
    const auto names = disk_.list(folder);
    if (!names) return {};
    for (const std::string& name : *names) {
      if (name.ends_with(".wal")) segments.push_back(base::join_path(folder, name));
      if (name.ends_with(".snap")) others.push_back(base::join_path(folder, name));
    }
  }
  if (segments.empty()) return {};
  if (rng_.one_in(2)) return *std::ranges::max_element(segments);
  others.insert(others.end(), segments.begin(), segments.end());
  return others[rng_.below(others.size())];
}

void Member::end(bool power_lost) {
  note(power_lost ? "loses power" : "is killed", life_);
  ending_ = true;
  disk_.lose_power_at(UINT64_MAX);
  around_.network.member_ended(*this, power_lost);
  around_.ending(*this);
  loop_.reset();
  remember_promise();
  if (node_) node_->stop_waiting();
  archivist_.reset();  // it holds views of the node
  node_ = nullptr;
  managed_.reset();
  starting_.reset();
  lock_.reset();
  ending_ = false;
  ++life_;
  power_loss_at_ = UINT64_MAX;
  if (power_lost) {
    const std::uint64_t way = rng_.below(4);
    disk_.crash(way == 0 ? base::lose_all() : way == 1 ? base::keep_all() : base::survive_at_random(rng_));
  }
  around_.ended(*this);
}

// In the order in which the server stops its parts.
void Member::stop() {
  if (!is_up()) return;
  note("is asked to stop", life_);
  stopping_ = true;
  run([this](node::LocalNode& node) {
    node.stop_waiting();
    node.close();
    if (archivist_) archivist_->finish();
  });
  stopping_ = false;
  if (is_up()) end(false);
}

void Member::restart_after(std::int64_t delay_ns) {
  around_.scheduler.after(delay_ns, [this, life = life_] {
    if (life == life_) start();
  });
}

void Member::run(const std::function<void(node::LocalNode&)>& work) {
  if (!is_up()) return;
  faulted_ = false;
  bool ended = false;
  try {
    work(*node_);
  } catch (const ProcessEnded&) {
    ended = true;
  } catch (const ProcessRestarts&) {
    return restart_itself();
  }
  after_work(ended);
}

void Member::after_work(bool ended) {
  const bool power_lost = has_lost_power();
  if (!ended && !power_lost) return wake_stages();
  if (ended && !power_lost && !faulted_ && damaged_) {
    end(false);
    return give_up();
  }
  if (ended && !power_lost && !faulted_ && !may_exit())
    around_.violation(*this, "has ended itself: " + last_words_->last());
  end(power_lost);
  restart_after(static_cast<std::int64_t>(rng_.below(3 * kSecond)) + 10 * kMillisecond);
}

void Member::deliver(raft::Message message) {
  run([&](node::LocalNode& node) { node.receive(std::move(message)); });
}

void Member::check_refusal(const Error& error) {
  if (error.code == Errc::kCorrupt)
    around_.violation(*this, "refuses a leader's snapshot: " + describe(error));
}

bool Member::has_no_space() {
  bool has_alarm = false;
  run([&](node::LocalNode& node) {
    for (const auto& alarm : node.cluster()->alarms) {
      has_alarm = has_alarm || alarm.type == cluster::AlarmType::kNoSpace;
    }
  });
  return has_alarm;
}

void Member::wake_stages() {
  for (std::size_t stage = 0; stage < kStages; ++stage) {
    if (wakeups_[stage].consume()) schedule(stage, around_.scheduler.now_ns() + work_ns(stage));
  }
}

// The work of a step is done at its end.
void Member::schedule(std::size_t stage, std::int64_t at_ns) {
  if (step_at_[stage] != 0 && step_at_[stage] <= at_ns) return;
  step_at_[stage] = at_ns;
  around_.scheduler.at(at_ns, [this, stage, at_ns, life = life_] {
    if (life != life_ || step_at_[stage] != at_ns) return;
    step_at_[stage] = 0;
    step(stage);
  });
}

void Member::step(std::size_t stage) {
  if (paused_until_ns_ > around_.scheduler.now_ns()) return schedule(stage, paused_until_ns_ + static_cast<std::int64_t>(rng_.below(kMillisecond)));
  if ((stage == kDisk || stage == kFlush) && hung_until_ns_ > around_.scheduler.now_ns()) return schedule(stage, hung_until_ns_);
  if (stage == kDisk && log_hung_until_ns_ > around_.scheduler.now_ns())
    return schedule(stage, log_hung_until_ns_);
  constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  std::int64_t again_ns = kNever;
  const std::uint64_t life = life_;
  run([&](node::LocalNode& node) {
    const std::int64_t now_ns = clock_.monotonic_ns();
    switch (stage) {
      case kReplica: again_ns = node.step_replica(now_ns); break;
      case kApply: again_ns = node.step_apply(now_ns); break;
      case kDisk: again_ns = node.step_disk(); break;
      case kFlush: again_ns = node.step_flush(); break;
      default: again_ns = node.step_worker(); break;
    }
  });
  if (life != life_) return;
  if (stage == kWorker && !may_differ_ && node_->integrity().is_fenced())
    around_.violation(*this, "is fenced, though its state is sound");
  const bool may_have_fault = damaged_ || may_differ_ || has_had_disk_error_;
  if (stage == kWorker && !may_have_fault && node_->integrity().fault()) {
    around_.violation(
        *this, "reports damage that it does not have: " + node_->integrity().fault()->detail);
  }
  if (stage == kApply) follow_members();
  if (stage == kApply) around_.applied(*this);
  if (again_ns == kNever) return;
  const std::int64_t due_ns = host_clock_.world_ns(again_ns + clock_.paused_ns());
  schedule(stage, std::max(due_ns, around_.scheduler.now_ns() + work_ns(stage)));
}

std::int64_t Member::work_ns(std::size_t stage) {
  const auto between = [&](std::int64_t low, std::int64_t high) { return low + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(high - low))); };
  const std::int64_t slow = around_.scheduler.now_ns() < slow_until_ns_ ? slow_factor_ : 1;
  switch (stage) {
    case kDisk: return slow * between(sync_ns_ / 2, sync_ns_ * 3 / 2);
    case kFlush: return slow * between(sync_ns_, sync_ns_ * 4);
    case kWorker: return between(100 * kMicrosecond, 5 * kMillisecond);
    default: return between(5 * kMicrosecond, 60 * kMicrosecond);
  }
}

void Member::pause(std::int64_t ns) {
  paused_until_ns_ = around_.scheduler.now_ns() + ns;
  host_clock_.pause_until(paused_until_ns_);
}

void Member::slow_disk(std::int64_t until_ns, std::int64_t factor) {
  slow_until_ns_ = until_ns;
  slow_factor_ = factor;
}

void Member::trouble_disk(DiskTrouble trouble, std::int64_t until_ns) {
  trouble_ = trouble;
  trouble_until_ns_ = until_ns;
}

void Member::lose_power_in(std::uint64_t operations) {
  power_loss_at_ = disk_.operations() + operations;
  disk_.lose_power_at(power_loss_at_);
}

void Member::heal() {
  is_healed_ = true;
  pause(0);
  slow_until_ns_ = hung_until_ns_ = log_hung_until_ns_ = trouble_until_ns_ = 0;
  sync_ns_ = around_.profile.sync_ns;
  trouble_ = DiskTrouble::kNone;
}

std::optional<base::Fault> Member::fault(const base::FileOperation& operation) {
  using base::FileCall;
  if (ending_) return base::Fault{};
  if (trouble_ == DiskTrouble::kNone || around_.scheduler.now_ns() >= trouble_until_ns_) return std::nullopt;
  const bool is_sync = operation.call == FileCall::kSync || operation.call == FileCall::kSyncData || operation.call == FileCall::kSyncDirectory;
  const bool takes_space = operation.call == FileCall::kWrite || operation.call == FileCall::kAllocate || operation.call == FileCall::kCreate;
  std::optional<base::Fault> fault;
  const std::size_t part = operation.size == 0 ? 0 : static_cast<std::size_t>(rng_.below(operation.size));
  if (trouble_ == DiskTrouble::kErrors && operation.number != 0 && rng_.one_in(20)) fault = base::Fault{Errc::kIo, part};
  // Half of the writes that find no space write nothing, so that the WAL may repeat them.
  if (trouble_ == DiskTrouble::kFull && takes_space && rng_.one_in(2))
    fault = base::Fault{Errc::kNoSpace, part % 2 == 0 ? 0 : part};
  if (trouble_ == DiskTrouble::kFailingSync && is_sync && rng_.one_in(4)) fault = base::Fault{Errc::kIo};
  if (fault) faulted_ = has_had_disk_error_ = true;
  return fault;
}

void Member::send(std::vector<raft::Message> messages) {
  if (stopping_) return;
  if (std::ranges::count(lost_ids_, id_) > 0)
    return around_.violation(*this, "sends a message under an id whose log it has lost");
  for (raft::Message& message : messages) around_.network.send(*this, std::move(message));
}

node::Link Member::link(MemberId member) const {
  return around_.network.link(*this, member);
}

std::int64_t Member::priority() const {
  const std::vector<std::int64_t>& drawn = around_.profile.priorities;
  return drawn.empty() ? 0 : drawn[static_cast<std::size_t>(number()) % drawn.size()];
}

void Member::send_snapshot(node::OutgoingSnapshot snapshot) {
  if (stopping_) return;
  if (node_->integrity().is_fenced())
    return around_.violation(*this, "sends a snapshot though it is fenced");
  around_.network.send_snapshot(*this, std::move(snapshot));
}

// The server stops a while after it has learnt that it is no member any more.
void Member::members_changed(std::shared_ptr<const cluster::View> members) {
  if (std::ranges::count(members->removed, id_) == 0 || around_.profile.repairs) return;
  around_.scheduler.after(kSecond, [this] {
    removed_ = true;
    if (is_up()) end(false);
  });
}

raft::RaftStatus status_of(Member& member) {
  raft::RaftStatus status;
  member.run([&](node::LocalNode& node) { status = node.raft_status(); });
  return status;
}

Member* any_up(const std::vector<std::unique_ptr<Member>>& members, base::Rng& rng) {
  std::vector<Member*> up;
  for (const auto& member : members) {
    if (member->is_up()) up.push_back(member.get());
  }
  return up.empty() ? nullptr : up[rng.below(up.size())];
}

bool may_have_happened(const Error& error) {
  switch (error.code) {
    case Errc::kTimeout:
    case Errc::kTimeoutDueToLeaderFail:
    case Errc::kTimeoutDueToConnectionLost:
    case Errc::kStopped:
    case Errc::kUnknownOutcome: return true;
    default: return false;
  }
}

}  // namespace etcd::sim
