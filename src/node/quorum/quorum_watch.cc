#include "node/quorum/quorum_watch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "node/disk_space/reserve.h"
#include "node/peers/survey.h"

namespace etcd::node {

namespace {

constexpr std::chrono::seconds kQuorumWatchTick{1};
// An ordinary election is over by then.
constexpr int kTicksBeforeSurvey = 2;
// The member shows `leaving` for so long that a survey of each other survivor sees it.
constexpr int kRoundsBeforeRestart = 2;
// A member that falls silent after it has shown `leaving` may be restarting for so long.
constexpr std::chrono::minutes kRestartTime{2};

}  // namespace

QuorumWatch::QuorumWatch(Options options, const Dependencies& dependencies)
    : options_(std::move(options)),
      dependencies_(dependencies),
      files_(dependencies.files, options_.data_folder) {
  if (!dependencies_.ask_peer || !dependencies_.files.exists(files_.survivors_path())) return;
  const auto before = files_.read_survivors();
  if (!before) return;
  round_ = before->round;
  last_contact_ = before->last_contact;
}

std::chrono::nanoseconds QuorumWatch::now() const {
  return std::chrono::nanoseconds(dependencies_.clock.monotonic_ns());
}

WallTime QuorumWatch::wall_time() const {
  return std::chrono::floor<WallTime>(std::chrono::nanoseconds(dependencies_.clock.wall_ns()));
}

std::int64_t QuorumWatch::step() {
  if (!dependencies_.ask_peer || is_stopped_) return std::numeric_limits<std::int64_t>::max();
  if (now() >= next_tick_) {
    next_tick_ = now() + kQuorumWatchTick;
    if (!is_asking_) tick();
  }
  return next_tick_.count();
}

// A learner never forgets its leader, so the connection has to show that the leader is gone.
bool QuorumWatch::has_leader() const {
  const MemberId leader(dependencies_.board.leader.load());
  if (leader == MemberId(0)) return false;
  const auto& active_since_ns = dependencies_.active_since_ns;
  return leader == options_.member || !active_since_ns || active_since_ns(leader) != 0;
}

void QuorumWatch::tick() {
  look_for_order();
  if (!has_leader()) {
    if (ticks_without_leader_ < kTicksBeforeSurvey) ++ticks_without_leader_;
    if (order_ || ticks_without_leader_ == kTicksBeforeSurvey) begin_round();
    return;
  }
  ticks_without_leader_ = 0;
  last_contact_ = wall_time();
  seen_leaving_.clear();
  if (order_) drop_order("the member has a leader, so a quorum is alive");
  if (std::exchange(may_have_file_, false) && dependencies_.files.exists(files_.survivors_path()))
    (void)dependencies_.files.remove(files_.survivors_path());
}

// A finished order stays for the remainder of its ten minutes, so that the command can read it.
void QuorumWatch::look_for_order() {
  if (!dependencies_.files.exists(files_.order_path())) return forget_order();
  const auto order = files_.read_order();
  if (!order) warn_once("failed to read the recovery order", order.error());
  if (!order || order->is_finished()) {
    if (order && order->has_expired(wall_time()))
      (void)dependencies_.files.remove(files_.order_path());
    return forget_order();
  }
  if (order_ != *order) agreeing_rounds_ = 0;
  order_ = *order;
  dependencies_.board.integrity.set_leaving(Leaving::kToContinueAlone, true);
}

void QuorumWatch::begin_round() {
  is_asking_ = true;
  std::vector<cluster::Member> others = dependencies_.board.cluster.view()->members;
  std::erase_if(others, [&](const cluster::Member& one) { return one.id == options_.member; });
  survey(with_cluster_ids(dependencies_.ask_peer), options_.cluster, others, [this](auto reports) {
    auto look = [this, reports = std::move(reports)](const raft::RaftStatus& raft) {
      dependencies_.worker.inbox().push([this, survivors = combine(reports, raft)]() mutable {
        finish_round(std::move(survivors));
      });
    };
    dependencies_.inboxes.replica.push(LookAtRaft{std::move(look)});
  });
}

std::optional<Survivors> QuorumWatch::combine(const std::vector<MemberReport>& reports,
                                              const raft::RaftStatus& raft) const {
  if (raft.applied != raft.committed || raft.durable != raft.last || raft.installing)
    return std::nullopt;
  const auto fault = dependencies_.board.integrity.fault();
  Survivor own{.answer = Survivor::Answer::kLog,
               .condition = fault ? Condition::kDamaged : Condition::kSound,
               .last = {raft.last_term, raft.last},
               .term = raft.term};
  if (fault && fault->kind == Fault::Kind::kDifferentState) own.condition = Condition::kDiffers;
  Survivors survivors{.cluster = options_.cluster,
                      .self = options_.member,
                      .applied = raft.applied,
                      .revision = dependencies_.views.acquire()->revision(),
                      .paths = options_.paths};
  const auto view = dependencies_.board.cluster.view();
  for (const cluster::Member& member : view->members) {
    const auto report = std::ranges::find(reports, member, &MemberReport::member);
    if (report == reports.end() && member.id != options_.member) return std::nullopt;
    survivors.members.push_back(report == reports.end() ? own : survivor_of(*report));
    survivors.members.back().member = member;
  }
  return survivors;
}

void QuorumWatch::finish_round(std::optional<Survivors> survivors) {
  is_asking_ = false;
  if (!survivors || is_stopped_ || has_leader()) return;
  survivors->round = ++round_;
  survivors->last_contact = last_contact_;
  remember_leavers(survivors->members);
  may_have_file_ = true;
  const auto write = [&] { return files_.write_survivors(*survivors); };
  Status written = write();
  // The reserve is used only once, because another program may take all space that is released.
  if (lacks_space(written) && !std::exchange(has_used_reserve_, true))
    written = files_.use_reserve_for(write);
  if (!written) warn_once("failed to write the list of survivors", written.error());
  if (order_) judge_order(*survivors);
}

void QuorumWatch::remember_leavers(std::vector<Survivor>& members) {
  for (Survivor& one : members) {
    if (one.answer != Survivor::Answer::kNone) {
      seen_leaving_.erase(one.member.id);
      if (one.condition == Condition::kLeaving) seen_leaving_[one.member.id] = now();
      continue;
    }
    const auto seen = seen_leaving_.find(one.member.id);
    if (seen != seen_leaving_.end() && now() - seen->second < kRestartTime)
      one.condition = Condition::kLeaving;
  }
}

// The command has judged the loss, from the log. That stands while its witnesses answer.
void QuorumWatch::judge_order(const Survivors& survivors) {
  const Survivor* const own = survivors.own();
  const Status holds = check_order_holds(
      *order_,
      {options_.cluster, options_.member, own != nullptr ? own->last : LastEntry(), wall_time()});
  if (!holds) return drop_order(holds.error().detail);
  for (const MemberId witness : order_->witnesses) {
    const auto answers = [&](auto& one) { return one.member.id == witness && one.has_data(); };
    if (std::ranges::none_of(survivors.members, answers))
      return drop_order("member " + cluster::to_hex(witness) + " has stopped answering");
  }
  const QuorumVerdict verdict = judge_survivor(options_.member, survivors.members, {});
  // Of two that see each other, the one with the lower id waits for the other to give way.
  if (verdict.kind == QuorumVerdict::Kind::kLeaving && verdict.member > options_.member) {
    agreeing_rounds_ = 0;
    return;
  }
  if (verdict.is_refusal()) return drop_order(describe_refusal(verdict, survivors.members));
  if (++agreeing_rounds_ >= kRoundsBeforeRestart) confirm_order(survivors);
}

void QuorumWatch::confirm_order(const Survivors& survivors) {
  if (!dependencies_.restart) return drop_order("this server cannot restart itself");
  if (files_.read_order() != *order_) return;  // The operator has removed or replaced it.
  RecoveryOrder order = *order_;
  order.step = RecoveryOrder::Step::kConfirmed;
  order.confirmed = wall_time();
  order.highest_term = std::ranges::max(survivors.members, {}, &Survivor::term).term;
  if (const Status written = files_.write_order(order); !written)
    return warn_once("failed to write the recovery order", written.error());
  dependencies_.logger.warn("restarting to continue alone, as the recovery order says",
                            {{"local-member-id", cluster::to_hex(options_.member)}});
  stop();
  dependencies_.restart();
}

void QuorumWatch::drop_order(const std::string& reason) {
  if (const Status dropped = files_.drop_order(*order_, reason, dependencies_.logger); !dropped) {
    warn_once("failed to write the recovery order", dropped.error());
    (void)dependencies_.files.remove(files_.order_path());
  }
  forget_order();
}

void QuorumWatch::forget_order() {
  order_.reset();
  dependencies_.board.integrity.set_leaving(Leaving::kToContinueAlone, false);
}

void QuorumWatch::warn_once(const char* message, const Error& error) {
  if (std::exchange(last_warning_, message) == message) return;
  dependencies_.logger.warn(message, {base::LogField(error)});
}

}  // namespace etcd::node
