// The life of a simulated member while a Repairer runs in the place of its node, and the checks of
// that repair.
#include <algorithm>
#include <limits>
#include <utility>

#include "sim/member.h"
#include "sim/network.h"

namespace etcd::sim {

namespace {

constexpr int kMaxRepairsOfAMember = 3;

}  // namespace

Member::Repairing::Repairing(Member& member, node::NodeOptions given, node::RepairNote note)
    : options(std::move(given)),
      worker(wakeup, member.clock_),
      repairer({member.disk_, options.start, options.repair, member.clock_, member.logger_},
               std::move(note), worker, options.ask_peer) {}

bool Member::has_repair_pages() const {
  return !runs_without_index_files() && number() <= around_.profile.members_with_pages;
}

node::RepairOptions Member::repair_options() {
  const Profile& profile = around_.profile;
  node::RepairOptions options{.peer_urls = {peer_url()},
                              .process = static_cast<std::uint64_t>(number()) << 32 | life_};
  if (!profile.repairs || !has_repair_pages()) return options;
  options.restart = [] { throw ProcessRestarts(); };
  options.remove_absent_after = std::chrono::nanoseconds(profile.remove_absent_after_ns);
  options.expects_removals = profile.remove_absent_after_ns > 0;
  if (!profile.joins) return options;
  for (const cluster::InitialMember& founder : origin_.initial_cluster)
    options.join.push_back(founder.peer_urls.front());
  return options;
}

// Returns false if the node can be opened as it is.
bool Member::begin_repair(const std::optional<node::Fault>& found) {
  node::NodeOptions now = options();
  auto note = node::choose_repair({disk_, now.start, now.repair, clock_, logger_}, found);
  if (note && !*note) return false;
  if (!note) {
    exit_from_repair(note.error());
    return true;
  }
  const auto& pending = (*note)->pending;
  this->note("begins to repair or join", pending ? static_cast<std::uint64_t>(pending->kind) : 9);
  const bool is_of_db = pending && pending->kind == node::RepairKind::kNewDb;
  is_away_by_choice_ = is_of_db && !pending->fault.is_fatal;
  if (is_away_by_choice_) around_.left(*this);
  repairing_ = std::make_unique<Repairing>(*this, std::move(now), std::move(**note));
  repairing_->had_log = wal::exists(disk_, "/data/member/wal");
  repairing_->is_repair = pending.has_value();
  repairing_->repairer.begin(
      [this](Result<node::RepairOutcome> outcome) { repairing_->outcome = std::move(outcome); });
  if (around_.profile.interrupts_repairs && !is_healed_) interrupt_repair();
  run_process([] {});
  return true;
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
  if (repairing_->wakeup.consume()) step_repair_at(around_.scheduler.now_ns() + work_ns(kWorker));
}

void Member::step_repair_at(std::int64_t at_ns) {
  if (repairing_->step_at_ns != 0 && repairing_->step_at_ns <= at_ns) return;
  repairing_->step_at_ns = at_ns;
  around_.scheduler.at(at_ns, [this, at_ns, life = life_] {
    if (life != life_ || repairing_->step_at_ns != at_ns) return;
    repairing_->step_at_ns = 0;
    std::int64_t again_ns = 0;
    run_process([&] { again_ns = repairing_->worker.step(); });
    if (life != life_) return;
    const bool has_dropped_log = repairing_->had_log && !wal::exists(disk_, "/data/member/wal");
    if (has_dropped_log && !faulted_ && !around_.was_removed(id_))
      return around_.violation(*this, "has dropped its log while it was a member");
    if (repairing_->outcome) return end_repair();
    if (again_ns == std::numeric_limits<std::int64_t>::max()) return;
    step_repair_at(std::max(host_clock_.world_ns(again_ns + clock_.paused_ns()),
                            around_.scheduler.now_ns() + kMillisecond));
  });
}

void Member::end_repair() {
  const Result<node::RepairOutcome> outcome = std::move(*repairing_->outcome);
  const bool was_repair = repairing_->is_repair;
  around_.network.member_ended(*this, false);
  repairing_.reset();
  ++life_;
  if (!outcome) return exit_from_repair(outcome.error());
  if (outcome->starts_over) return start();
  note("ends its repair or joins", outcome->join ? outcome->join->local_id.value : 0);
  const bool founds = !outcome->join && !wal::exists(disk_, "/data/member/wal");
  if (founds && (was_repair || !lost_ids_.empty()))
    return around_.violation(*this, "founds a second cluster");
  if (outcome->join && outcome->join->local_id != id_) {
    id_ = outcome->join->local_id;
    around_.network.add(*this);
    promise_.reset();
  }
  if (!outcome->known_fault) {
    has_damaged_db_ = false;
    may_differ_ = may_exit();
    damaged_ = damaged_ && !outcome->join && has_damaged_log_;
    has_damaged_log_ = damaged_;
  }
  open(*outcome);
  if (!was_repair || outcome->known_fault) return;
  if (is_repairing() && !damaged_) return around_.violation(*this, "cannot start after its repair");
  // An interrupted repair is repeated, so the note has the only exact count.
  if (is_up() && ++repairs_ > kMaxRepairsOfAMember && !around_.profile.interrupts_repairs &&
      around_.profile.remove_absent_after_ns == 0) {
    around_.violation(*this, "repairs itself more than three times a day");
  }
}

void Member::exit_from_repair(const Error& error) {
  note("exits without a repair", static_cast<std::uint64_t>(error.code));
  const bool is_at_limit = error.code == Errc::kTooManyRequests;
  if (!faulted_ && !is_at_limit && !may_exit())
    return around_.violation(*this, "cannot repair itself: " + describe(error));
  restart_after(kSecond);
}

Result<std::unique_ptr<node::SnapshotReceiver>> Member::begin_receiving(
    const raft::Message& message) {
  const auto& metadata = std::get<raft::InstallSnapshot>(message.body).snapshot.metadata;
  return is_repairing() ? repairing_->repairer.begin_receiving(metadata)
                        : node_->begin_receiving(metadata, message.term);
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
  if (const Status given = node::give_consent(disk_, "/data", node::unix_seconds(clock_)); !given)
    return around_.violation(*this, "gets no consent: " + describe(given.error()));
  if (is_up() && node_->integrity().is_fenced()) return;
  if (is_up() || is_repairing()) end(false);
  start();
}

void Member::set_scaled_down(bool is_scaled_down) {
  removed_ = is_scaled_down;
  if (is_scaled_down && (is_up() || is_repairing())) end(false);
}

// The operator has fixed the disk.
void Member::forget_repairs() {
  repairs_ = 0;
  (void)disk_.remove(node::note_path("/data"));
}

}  // namespace etcd::sim
