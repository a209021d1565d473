#include "policy/quorum/quorum_watch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "node/disk_space/reserve.h"
#include "node/peers/survey.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kQuorumWatchTick{1};
// An ordinary election is over by then.
constexpr int kTicksBeforeSurvey = 2;
// The member shows `leaving` for so long that a survey of each other survivor sees it.
constexpr int kRoundsBeforeRestart = 2;
// A member that falls silent after it has shown `leaving` may be restarting for so long.
constexpr std::chrono::minutes kRestartTime{2};

}  // namespace

void QuorumWatch::begin() {
  if (!member_.ask) return;
  member_.jobs.post([this] { tick(); });
  if (!member_.site.files.exists(files_.survivors_path())) return;
  const auto before = files_.read_survivors();
  if (!before) return;
  round_ = before->round;
  last_contact_ = before->last_contact;
}

WallTime QuorumWatch::wall_time() const {
  return std::chrono::floor<WallTime>(std::chrono::nanoseconds(member_.site.clock.wall_ns()));
}

// A learner never forgets its leader, so the connection has to show that the leader is gone.
bool QuorumWatch::has_leader() const {
  const MemberId leader(member_.board.leader.load());
  if (leader == MemberId(0)) return false;
  return leader == member_.id || !member_.contact.is_known() ||
         member_.contact.with(leader, std::numeric_limits<std::int64_t>::max());
}

void QuorumWatch::tick() {
  if (is_restarting_) return;
  member_.jobs.after(kQuorumWatchTick, [this] { tick(); });
  if (is_asking_) return;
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
  if (std::exchange(may_have_file_, false) && member_.site.files.exists(files_.survivors_path()))
    (void)member_.site.files.remove(files_.survivors_path());
}

// A finished order stays for the remainder of its ten minutes, so that the command can read it.
void QuorumWatch::look_for_order() {
  if (!member_.site.files.exists(files_.order_path())) return forget_order();
  const auto order = files_.read_order();
  if (!order) warn_once("failed to read the recovery order", order.error());
  if (!order || order->is_finished()) {
    if (order && order->has_expired(wall_time()))
      (void)member_.site.files.remove(files_.order_path());
    return forget_order();
  }
  if (order_ != *order) agreeing_rounds_ = 0;
  order_ = *order;
  member_.node.integrity().set_leaving(node::Leaving::kToContinueAlone, true);
}

void QuorumWatch::begin_round() {
  is_asking_ = true;
  std::vector<cluster::Member> others = member_.node.cluster()->members;
  std::erase_if(others, [&](const cluster::Member& one) { return one.id == member_.id; });
  node::survey(node::with_cluster_ids(member_.ask), member_.cluster_id, others,
               [this](auto reports) {
                 auto look = [this, reports = std::move(reports)](const raft::RaftStatus& raft) {
                   member_.jobs.post([this, survivors = combine(reports, raft)]() mutable {
                     finish_round(std::move(survivors));
                   });
                 };
                 member_.look_at_raft(std::move(look));
               });
}

std::optional<Survivors> QuorumWatch::combine(const std::vector<node::MemberReport>& reports,
                                              const raft::RaftStatus& raft) const {
  if (raft.applied != raft.committed || raft.durable != raft.last || raft.installing)
    return std::nullopt;
  const auto fault = member_.node.integrity().fault();
  Survivor own{.answer = Survivor::Answer::kLog,
               .condition = fault ? node::Condition::kDamaged : node::Condition::kSound,
               .last = {raft.last_term, raft.last},
               .term = raft.term,
               .is_rolled_back = fault && fault->is_rollback()};
  if (fault && fault->kind == node::Fault::Kind::kDifferentState)
    own.condition = node::Condition::kDiffers;
  Survivors survivors{.cluster = member_.cluster_id,
                      .self = member_.id,
                      .applied = raft.applied,
                      .revision = member_.node.view()->revision(),
                      .paths = {member_.site.start.wal_folder, member_.site.options.archive_to,
                                member_.site.options.archive_key_file}};
  const auto view = member_.node.cluster();
  for (const cluster::Member& member : view->members) {
    const auto report = std::ranges::find(reports, member, &node::MemberReport::member);
    if (report == reports.end() && member.id != member_.id) return std::nullopt;
    survivors.members.push_back(report == reports.end() ? own : survivor_of(*report));
    survivors.members.back().member = member;
  }
  return survivors;
}

void QuorumWatch::finish_round(std::optional<Survivors> survivors) {
  is_asking_ = false;
  if (!survivors || has_leader()) return;
  survivors->round = ++round_;
  survivors->last_contact = last_contact_;
  remember_leavers(survivors->members);
  may_have_file_ = true;
  const auto write = [&] { return files_.write_survivors(*survivors); };
  Status written = write();
  // The reserve is used only once, because another program may take all space that is released.
  if (node::lacks_space(written) && !std::exchange(has_used_reserve_, true))
    written = files_.use_reserve_for(write);
  if (!written) warn_once("failed to write the list of survivors", written.error());
  if (order_) judge_order(*survivors);
}

void QuorumWatch::remember_leavers(std::vector<Survivor>& members) {
  for (Survivor& one : members) {
    if (one.answer != Survivor::Answer::kNone) {
      seen_leaving_.erase(one.member.id);
      if (one.condition == node::Condition::kLeaving)
        seen_leaving_[one.member.id] = member_.jobs.now();
      continue;
    }
    const auto seen = seen_leaving_.find(one.member.id);
    if (seen != seen_leaving_.end() && member_.jobs.now() - seen->second < kRestartTime)
      one.condition = node::Condition::kLeaving;
  }
}

// The command has judged the loss, from the log. That stands while its witnesses answer.
void QuorumWatch::judge_order(const Survivors& survivors) {
  const Survivor* const own = survivors.own();
  const Status holds = check_order_holds(
      *order_,
      {member_.cluster_id, member_.id, own != nullptr ? own->last : LastEntry(), wall_time()});
  if (!holds) return drop_order(holds.error().detail);
  for (const MemberId witness : order_->witnesses) {
    const auto answers = [&](auto& one) { return one.member.id == witness && one.has_data(); };
    if (std::ranges::none_of(survivors.members, answers))
      return drop_order("member " + cluster::to_hex(witness) + " has stopped answering");
  }
  const QuorumVerdict verdict = judge_survivor(member_.id, survivors.members, {});
  // Of two that see each other, the one with the lower id waits for the other to give way.
  if (verdict.kind == QuorumVerdict::Kind::kLeaving && verdict.member > member_.id) {
    agreeing_rounds_ = 0;
    return;
  }
  if (verdict.is_refusal()) return drop_order(describe_refusal(verdict, survivors.members));
  if (++agreeing_rounds_ == 1) check_own_urls();
  if (agreeing_rounds_ >= kRoundsBeforeRestart && keeps_peer_urls_) confirm_order(survivors);
}

// A restart ignores --initial-advertise-peer-urls, so that flag may be older than the registered
// URLs. They stay if only they lead to this member.
void QuorumWatch::check_own_urls() {
  const auto view = member_.node.cluster();
  const cluster::Member* const self = view->find(member_.id);
  const RepairOptions& options = member_.site.options;
  keeps_peer_urls_ = false;
  if (self == nullptr || options.has_default_peer_urls || self->peer_urls == options.peer_urls)
    return;
  keeps_peer_urls_.reset();
  node::survey(member_.ask, member_.cluster_id,
               {*self, {.id = member_.id, .peer_urls = options.peer_urls}},
               member_.jobs.then([this](const std::vector<node::MemberReport>& reports) {
                 keeps_peer_urls_ = reports.front().own_state() != nullptr &&
                                    reports.back().own_state() == nullptr;
               }));
}

void QuorumWatch::confirm_order(const Survivors& survivors) {
  if (!member_.site.options.restart_for_recovery)
    return drop_order("this server cannot restart itself");
  if (files_.read_order() != *order_) return;  // The operator has removed or replaced it.
  RecoveryOrder order = *order_;
  order.step = RecoveryOrder::Step::kConfirmed;
  order.confirmed = wall_time();
  order.keeps_peer_urls = keeps_peer_urls_.value_or(false);
  order.highest_term = std::ranges::max(survivors.members, {}, &Survivor::term).term;
  if (const Status written = files_.write_order(order); !written)
    return warn_once("failed to write the recovery order", written.error());
  member_.site.logger.warn("restarting to continue alone, as the recovery order says",
                           {{"local-member-id", cluster::to_hex(member_.id)}});
  is_restarting_ = true;
  member_.site.options.restart_for_recovery();
}

void QuorumWatch::drop_order(const std::string& reason) {
  if (const Status dropped = files_.drop_order(*order_, reason, member_.site.logger); !dropped) {
    warn_once("failed to write the recovery order", dropped.error());
    (void)member_.site.files.remove(files_.order_path());
  }
  forget_order();
}

void QuorumWatch::forget_order() {
  order_.reset();
  member_.node.integrity().set_leaving(node::Leaving::kToContinueAlone, false);
}

void QuorumWatch::warn_once(const char* message, const Error& error) {
  if (std::exchange(last_warning_, message) == message) return;
  member_.site.logger.warn(message, {base::LogField(error)});
}

}  // namespace etcd::policy
