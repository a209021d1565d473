#include "node/progress/leadership.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "base/plant.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// All times are in election timeouts.
// A member has to keep up for so long before it takes the lead by its priority.
constexpr std::uint64_t kKeepUpTimeouts = 10;
// After stepping down, a leader leaves the election to the others, though its log is longer.
constexpr std::uint32_t kAbstainTimeouts = 5;
constexpr unsigned kMaxDoublings = 6;
constexpr std::uint64_t kForgetChangesTimeouts = (2 * kKeepUpTimeouts) << kMaxDoublings;

bool is_voter(const raft::RaftStatus& raft, MemberId id) {
  return std::ranges::binary_search(raft.conf_state.voters, id);
}

std::vector<MemberId> other_voters(const raft::RaftStatus& raft) {
  std::vector<MemberId> others = raft.conf_state.voters;
  std::erase(others, raft.id);
  return others;
}

const MemberReport* report_of(MemberId id, const std::vector<MemberReport>& reports) {
  const auto is_its = [&](const MemberReport& one) { return one.member.id == id; };
  const auto report = std::ranges::find_if(reports, is_its);
  return report == reports.end() ? nullptr : &*report;
}

std::string_view reason_of(Trouble trouble) {
  switch (trouble) {
    case Trouble::kNone:
    case Trouble::kFullDisk:
    case Trouble::kSlowDisk: return "";
    case Trouble::kCannotCommit: return "its entries do not reach a majority; check the MTU";
    case Trouble::kLosesLargePackets: return "its links lose large packets; check the MTU";
    case Trouble::kUnreachable: return "a majority cannot connect to its peer URL";
    case Trouble::kNotApplying: return "it applies no entries";
    case Trouble::kDbStalled: return "its database is not being written";
  }
  return "";
}

// Returns how many of the latest terms `member` has led, by the longest memory of the others.
unsigned count_terms_led(MemberId member, const std::vector<MemberReport>& reports) {
  std::ptrdiff_t terms = 0;
  for (const MemberReport& report : reports) {
    if (const MemberState* const state = report.own_state())
      terms = std::max(terms, std::ranges::count(state->recent_leaders, member));
  }
  return static_cast<unsigned>(std::min<std::ptrdiff_t>(terms, kMaxDoublings));
}

}  // namespace

Leadership::Leadership(const Options& options, Dependencies dependencies)
    : options_(options),
      dependencies_(std::move(dependencies)),
      own_(options.election_ticks),
      slow_disk_(options.slow_leader),
      recent_leaders_(ticks(kForgetChangesTimeouts)) {}

Leadership::Questions Leadership::tick(const raft::RaftStatus& raft) {
  Questions questions;
  if (std::exchange(term_, raft.term) != raft.term) begin_term();
  watch_followers(raft);
  watch_self(raft, questions);
  if (!own_.is_falling_behind() || other_voters(raft).empty()) others_work_ = false;
  full_alone_.tick(is_full_alone());
  recent_leaders_.tick(raft.term, raft.leader);
  since_change_.tick(true);
  if (since_change_.ticks() >= ticks(kForgetChangesTimeouts)) changes_ = 0;
  since_survey_.tick(true);
  questions.of_disk = std::exchange(wants_write_, false);
  if (surveyed_in_ || raft.transferee != MemberId(0)) return questions;
  if (mtu_ && trouble_of(assess(raft)) != Trouble::kNone) end_mtu_check();
  // The disk has two election timeouts for its write, since it is judged once in each.
  if (mtu_ && since_survey_.ticks() >= (chosen_ == raft.id ? ticks(2) : 0)) {
    questions.of_progress = mtu_->suspects();
    questions.are_large = true;
  } else if (!mtu_ && since_survey_.ticks() >= ticks(1)) {
    questions.of_progress = choose_whom_to_ask(raft);
  }
  if (!questions.of_progress.empty()) surveyed_in_ = raft.term;
  return questions;
}

void Leadership::begin_term() {
  slow_disk_.reset();
  slow_write_.reset();
  followers_.clear();
  leading_.reset();
  end_mtu_check();
  leader_breaks_.reset();
  has_break_ = loses_large_packets_ = false;
  attempts_ = 0;
}

void Leadership::end_mtu_check() {
  mtu_.reset();
  chosen_ = MemberId(0);
}

std::vector<MemberId> Leadership::choose_whom_to_ask(const raft::RaftStatus& raft) const {
  if (follows(raft) && (has_break_ || loses_large_packets_)) return {raft.leader};
  const LeaderInTrouble leader = assess(raft);
  if (trouble_of(leader) == Trouble::kNone && !has_break_) {
    const bool asks = cares_about_priority(raft) || own_.is_falling_behind();
    return asks ? other_voters(raft) : std::vector<MemberId>();
  }
  std::vector<MemberId> heard;
  heard.reserve(leader.candidates.size());
  for (const Candidate& one : leader.candidates) heard.push_back(one.id);
  return heard;
}

void Leadership::watch_followers(const raft::RaftStatus& raft) {
  const bool leads = raft.role == raft::Role::kLeader;
  leading_.tick(leads);
  std::erase_if(followers_, [&](const auto& one) { return !leads || !is_voter(raft, one.first); });
  for (const raft::ProgressStatus& progress : raft.progress) {
    if (!leads || progress.id == raft.id || progress.learner) continue;
    const bool has_broken =
        followers_[progress.id].tick(progress, raft, dependencies_.transport.link(progress.id),
                                     dependencies_.is_heard(progress.id));
    has_break_ = has_break_ || has_broken;
  }
}

void Leadership::watch_self(const raft::RaftStatus& raft, Questions& questions) {
  const Link link = dependencies_.transport.link(raft.leader);
  questions.of_commit_index = own_.tick(raft, link, dependencies_.tail_load());
  if (follows(raft) &&
      std::exchange(leader_breaks_, link.breaks).value_or(link.breaks) != link.breaks)
    has_break_ = true;
  const Stall stall = judge_stall(raft);
  if (std::exchange(stall_, stall) == stall) return;
  const base::LogField self("local-member-id", cluster::to_hex(raft.id));
  if (stall_ == Stall::kNone)
    return dependencies_.logger.info("member makes progress again", {self});
  dependencies_.logger.warn("member makes no progress, and is not ready",
                            {self,
                             {"current-leader-member-id", cluster::to_hex(raft.leader)},
                             {"applied-index", raft.applied},
                             {"reason", reason_of(stall_)}});
}

Stall Leadership::judge_stall(const raft::RaftStatus& raft) const {
  const Stall stall = own_.stall();
  // A member that would take entries again may need a snapshot that does not fit.
  if (follows(raft) && has_full_disk() && (is_behind(stall) || declines_for_disk()))
    return Stall::kDiskFull;
  if (own_.is_db_stalled() && others_work_) return Stall::kDbStalled;
  return stall == Stall::kNone && loses_large_packets_ ? Stall::kLosesLargePackets : stall;
}

bool Leadership::is_full_alone() const {
  return (declines_for_disk() || stall_ == Stall::kDiskFull) &&
         dependencies_.disk->others_have_space.load();
}

// Disks of one size fill at the same moment. So the others must still have space in a later survey.
Outage Leadership::judge_outage(bool lacks_leader) {
  outage_ = outage_of({.is_fenced = dependencies_.integrity.is_fenced(),
                       .lacks_leader = lacks_leader,
                       .stall = declines_for_disk() ? Stall::kDiskFull : stall_,
                       .is_far_behind = own_.is_far_behind(),
                       .is_tail_full = own_.is_tail_full(),
                       .others_have_space = full_alone_.ticks() >= ticks(1) && is_full_alone(),
                       .others_work = others_work_});
  return outage_;
}

// A transfer that fails has held up all writes, so the next one waits longer.
bool Leadership::may_transfer() const {
  return attempts_ == 0 || since_change_.ticks() >= ticks(kLinkTimeouts << attempts_);
}

Trouble Leadership::own_trouble() const {
  if (!may_transfer()) return Trouble::kNone;
  if (dependencies_.disk != nullptr && dependencies_.disk->should_hand_over.load())
    return Trouble::kFullDisk;
  if (stall_ == Stall::kDbStalled) return Trouble::kDbStalled;
  if (stall_ == Stall::kNotApplying) return Trouble::kNotApplying;
  return slow_write_ ? Trouble::kSlowDisk : Trouble::kNone;
}

// A member that does not lead, or is alone, has no candidates.
LeaderInTrouble Leadership::assess(const raft::RaftStatus& raft,
                                   const std::vector<MemberReport>& reports) const {
  LeaderInTrouble leader{.id = raft.id,
                         .term = raft.term,
                         .applied = raft.applied,
                         .voters = raft.conf_state.voters.size()};
  if (raft.role != raft::Role::kLeader || raft.is_alone) return leader;
  if (leader.voters > 1) leader.own_trouble = own_trouble();
  for (const raft::ProgressStatus& progress : raft.progress) {
    const MemberId id = progress.id;
    if (id == raft.id || progress.learner || !dependencies_.is_heard(id)) continue;
    Candidate candidate{.id = id,
                        .match = progress.match,
                        .active_since_ns = dependencies_.transport.link(id).active_since_ns};
    if (followers_.contains(id) && !PLANTED(heartbeats_count_as_progress)) {
      const FollowerProgress& follower = followers_.at(id);
      candidate.keeps_up = 2 * follower.lag_ticks() < ticks(1);
      candidate.is_blocked = follower.blocked_ticks() >= ticks(kLinkTimeouts);
      candidate.is_unconnected =
          may_transfer() && follower.unconnected_ticks() >= ticks(kLinkTimeouts);
    }
    if (const MemberReport* const report = report_of(id, reports)) {
      candidate.is_reachable = report->is_reachable;
      if (report->own_state() != nullptr) candidate.state = report->state;
    }
    leader.candidates.push_back(std::move(candidate));
  }
  return leader;
}

std::vector<MemberId> Leadership::successors(const raft::RaftStatus& raft,
                                             const std::vector<MemberReport>& reports) const {
  std::vector<MemberId> ranked;
  for (const Candidate& candidate : rank_successors(assess(raft, reports).candidates)) {
    if (report_of(candidate.id, reports) != nullptr) ranked.push_back(candidate.id);
  }
  return ranked;
}

bool Leadership::declines_for_disk() const {
  return dependencies_.disk != nullptr && dependencies_.disk->declines_entries();
}

bool Leadership::has_full_disk() const {
  return dependencies_.disk != nullptr && dependencies_.disk->is_full.load();
}

bool Leadership::can_lead(const raft::RaftStatus& raft) const {
  if (has_full_disk()) return false;
  const unsigned doublings = std::max(changes_, terms_led_);
  return is_voter(raft, raft.id) && own_.kept_up_ticks() >= ticks(kKeepUpTimeouts << doublings) &&
         !slow_disk_.is_slow() && dependencies_.integrity.condition() == Condition::kSound;
}

// Members with the priority 0 never request the lead, so a leader with a negative priority starts
// the transfer itself.
bool Leadership::cares_about_priority(const raft::RaftStatus& raft) const {
  if (options_.priority < 0 && leading_.ticks() >= ticks(kKeepUpTimeouts << changes_)) return true;
  return options_.priority != 0 && can_lead(raft);
}

MemberState Leadership::describe(const raft::RaftStatus& raft) const {
  std::vector<MemberId> linked = other_voters(raft);
  std::erase_if(linked, [&](MemberId id) {
    const Link link = dependencies_.transport.link(id);
    return !link.is_dialled || !link.has_dialled_in;
  });
  return {.member = raft.id,
          .condition = dependencies_.integrity.condition(),
          .term = raft.term,
          .leader = raft.leader,
          .last_index = raft.last,
          .last_term = raft.last_term,
          .applied = raft.applied,
          .linked = std::move(linked),
          .priority = options_.priority,
          .can_lead = can_lead(raft),
          .has_full_disk = has_full_disk(),
          .declines_entries = own_.is_tail_full() || declines_for_disk(),
          .is_strained = own_.is_strained() || outage_ != Outage::kNone,
          .recent_leaders = recent_leaders_.list(),
          .is_alone = raft.is_alone};
}

Leadership::Decision Leadership::decide(const raft::RaftStatus& raft,
                                        const std::vector<MemberReport>& reports) {
  since_survey_.reset();
  const bool is_current = std::exchange(surveyed_in_, std::nullopt) == raft.term;
  if (!is_current || raft.leader == MemberId(0) || raft.transferee != MemberId(0)) {
    end_mtu_check();
    return {};
  }
  if (mtu_) return continue_mtu_check(raft, reports);
  others_work_ = are_a_working_quorum(reports, raft.conf_state.voters.size());
  if (options_.priority > 0) terms_led_ = count_terms_led(raft.id, reports);
  if (trouble_of(assess(raft)) != Trouble::kNone) return hand_over(raft, reports, {});
  // A leader notices a wrong MTU when its own entries get lost. But if large writes come only
  // through followers, it sees nothing but connections that break.
  if (std::exchange(has_break_, false) || loses_large_packets_) {
    mtu_.emplace(reports);
  } else if (cares_about_priority(raft)) {
    choose_by_priority(raft, reports);
  }
  if (mtu_ && mtu_->is_done()) end_mtu_check();  // No member has answered.
  return {};
}

Leadership::Decision Leadership::continue_mtu_check(const raft::RaftStatus& raft,
                                                    const std::vector<MemberReport>& reports) {
  mtu_->take_large(reports);
  if (!mtu_->is_done()) return {};
  const MtuCheck check = *std::exchange(mtu_, std::nullopt);
  if (chosen_ != MemberId(0)) return transfer_by_priority(raft, check.suspects());
  loses_large_packets_ = follows(raft) && !check.suspects().empty();
  return may_transfer() ? hand_over(raft, check.small_answers(), check.suspects()) : Decision();
}

Leadership::Decision Leadership::hand_over(const raft::RaftStatus& raft,
                                           const std::vector<MemberReport>& reports,
                                           const std::vector<MemberId>& behind_wrong_mtu) {
  LeaderInTrouble leader = assess(raft, reports);
  for (Candidate& candidate : leader.candidates)
    candidate.loses_large_packets = std::ranges::count(behind_wrong_mtu, candidate.id) > 0;
  const MemberId successor = choose_successor(leader);
  const Trouble trouble = trouble_of(leader);
  if (successor != MemberId(0)) log_handover(raft.id, trouble);
  slow_write_.reset();
  if (successor == MemberId(0)) return {};
  if (trouble == Trouble::kCannotCommit || trouble == Trouble::kLosesLargePackets)
    dependencies_.on_mtu_handover();
  back_off();
  if (trouble != Trouble::kCannotCommit) return raft::TransferLeadership{successor};
  return raft::StepDown{kAbstainTimeouts * options_.election_ticks};
}

void Leadership::log_handover(MemberId self, Trouble trouble) const {
  base::Logger& logger = dependencies_.logger;
  if (trouble == Trouble::kFullDisk) {
    logger.warn("full disk on the leader; transferring leadership",
                {{"local-member-id", cluster::to_hex(self)}});
  } else if (trouble == Trouble::kSlowDisk && slow_write_) {
    logger.warn("slow disk on the leader; transferring leadership",
                {{"local-member-id", cluster::to_hex(self)},
                 {"local-write-took", base::format_duration(slow_write_->local)},
                 {"quorum-write-took", base::format_duration(slow_write_->quorum)}});
  } else {
    logger.warn("leader makes no progress; handing over",
                {{"local-member-id", cluster::to_hex(self)}, {"reason", reason_of(trouble)}});
  }
}

// Only one member acts on a choice, so that each attempt slows down the next. Small packets in an
// idle cluster prove little, so it first tries large ones, and its disk.
void Leadership::choose_by_priority(const raft::RaftStatus& raft,
                                    const std::vector<MemberReport>& reports) {
  std::vector<MemberState> states = {describe(raft)};
  for (const MemberReport& report : reports) {
    if (report.member.id == raft.leader && !report.is_reachable) return;
    if (const MemberState* const state = report.own_state()) states.push_back(*state);
  }
  const MemberId highest = highest_priority(raft.leader, raft.conf_state.voters.size(), states);
  const auto state = std::ranges::find(states, highest, &MemberState::member);
  if (state == states.end() || (state->priority == 0 ? raft.leader : highest) != raft.id) return;
  chosen_ = highest;
  wants_write_ = highest == raft.id;
  mtu_.emplace(reports);
}

Leadership::Decision Leadership::transfer_by_priority(
    const raft::RaftStatus& raft, const std::vector<MemberId>& behind_wrong_mtu) {
  const MemberId chosen = std::exchange(chosen_, MemberId(0));
  const bool is_self = chosen == raft.id;
  const bool is_healthy =
      !is_self || (can_lead(raft) && !slow_disk_.has_slow_entry() && behind_wrong_mtu.empty());
  own_.restart_keeping_up();
  leading_.reset();
  const base::LogField self("local-member-id", cluster::to_hex(raft.id));
  if (!is_healthy) {
    dependencies_.logger.warn(
        "not taking the lead despite a higher priority",
        {self,
         {"reason", behind_wrong_mtu.empty() ? "this member is slow"
                                             : reason_of(Trouble::kLosesLargePackets)}});
    return {};
  }
  dependencies_.logger.info("transferring leadership to a member with a higher priority",
                            {self, {"transferee-member-id", cluster::to_hex(chosen)}});
  back_off();
  return raft::TransferLeadership{chosen};
}

void Leadership::observe_disk(const SlowLeader::Log& log) {
  if (const auto timing = slow_disk_.observe(log)) slow_write_ = timing;
}

void Leadership::back_off() {
  changes_ = std::min(changes_ + 1, kMaxDoublings);
  since_change_.reset();
  attempts_ = std::min(attempts_ + 1, kMaxDoublings);
}

}  // namespace etcd::node
