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

std::string_view reason_of(Trouble trouble) {
  switch (trouble) {
    case Trouble::kNone: return "";
    case Trouble::kCannotCommit: return "its entries do not reach a majority; check the MTU";
    case Trouble::kLosesLargePackets: return "its links lose large packets; check the MTU";
    case Trouble::kUnreachable: return "a majority cannot connect to its peer URL";
    case Trouble::kNotApplying: return "it applies no entries";
  }
  return "";
}

}  // namespace

Leadership::Leadership(const Options& options, Dependencies dependencies)
    : options_(options),
      dependencies_(std::move(dependencies)),
      own_(options.election_ticks),
      slow_disk_(options.slow_leader) {}

Leadership::Questions Leadership::tick(const raft::RaftStatus& raft) {
  Questions questions;
  watch_followers(raft);
  watch_self(raft, questions);
  since_change_.tick(true);
  if (since_change_.ticks() >= ticks(kForgetChangesTimeouts)) changes_ = 0;
  since_survey_.tick(!surveyed_in_);
  if (since_survey_.ticks() < ticks(1) || raft.transferee != MemberId(0)) return questions;
  const LeaderInTrouble leader = assess(raft);
  const bool is_in_trouble = trouble_of(leader) != Trouble::kNone;
  if (!is_in_trouble) mtu_.forget_result();
  questions.are_large = asks_large_ = !is_in_trouble && mtu_.is_due();
  if (is_in_trouble || asks_large_) {
    for (const Candidate& one : leader.candidates) questions.of_progress.push_back(one.id);
  } else if (cares_about_priority(raft)) {
    questions.of_progress = other_voters(raft);
  }
  if (!questions.of_progress.empty()) surveyed_in_ = raft.term;
  return questions;
}

void Leadership::watch_followers(const raft::RaftStatus& raft) {
  const bool is_new_term = std::exchange(term_, raft.term) != raft.term;
  const bool leads = raft.role == raft::Role::kLeader;
  leading_.tick(leads && !is_new_term);
  if (is_new_term) {
    slow_disk_.reset();
    attempts_ = 0;
  }
  std::erase_if(followers_, [&](const auto& follower) {
    return !leads || is_new_term || !is_voter(raft, follower.first);
  });
  if (!leads || is_new_term) mtu_ = {};
  if (!leads) return;
  std::uint64_t breaks = 0;
  for (const raft::ProgressStatus& progress : raft.progress) {
    if (progress.id == raft.id || progress.learner) continue;
    FollowerProgress& follower = followers_[progress.id];
    // A member that returns needs a moment to connect, and to find its place in the log.
    if (!dependencies_.is_heard(progress.id)) follower = {};
    const Link link = dependencies_.transport.link(progress.id);
    follower.tick(progress, raft.last, link);
    breaks += link.breaks;
  }
  mtu_.tick(breaks);
}

void Leadership::watch_self(const raft::RaftStatus& raft, Questions& questions) {
  questions.of_commit_index = own_.tick(raft, dependencies_.transport.link(raft.leader).is_dialled);
  if (std::exchange(stall_, own_.stall()) == own_.stall()) return;
  const base::LogField self("local-member-id", cluster::to_hex(raft.id));
  if (stall_ == Stall::kNone)
    return dependencies_.logger.info("member makes progress again", {self});
  dependencies_.logger.warn("member makes no progress, and is not ready",
                            {self,
                             {"current-leader-member-id", cluster::to_hex(raft.leader)},
                             {"applied-index", raft.applied},
                             {"reason", reason_of(stall_)}});
}

// A transfer that fails has held up all writes, so the next one waits longer.
LeaderInTrouble Leadership::assess(const raft::RaftStatus& raft) const {
  const std::uint64_t backoff = ticks(kLinkTimeouts << attempts_);
  const bool may_transfer = attempts_ == 0 || since_change_.ticks() >= backoff;
  LeaderInTrouble leader{.id = raft.id,
                         .term = raft.term,
                         .applied = raft.applied,
                         .is_applying = stall_ != Stall::kNotApplying || !may_transfer,
                         .voters = raft.conf_state.voters.size()};
  for (const auto& [id, follower] : followers_) {
    if (!dependencies_.is_heard(id) || PLANTED(heartbeats_count_as_progress)) continue;
    leader.candidates.push_back(
        {.id = id,
         .match = follower.match(),
         .is_blocked = follower.blocked_ticks() >= ticks(kLinkTimeouts),
         .is_unconnected = may_transfer && follower.unconnected_ticks() >= ticks(kLinkTimeouts),
         .loses_large_packets = may_transfer && mtu_.has_failed(id)});
  }
  return leader;
}

bool Leadership::can_lead(const raft::RaftStatus& raft) const {
  return is_voter(raft, raft.id) && own_.kept_up_ticks() >= ticks(kKeepUpTimeouts << changes_) &&
         !slow_disk_.is_slow() && dependencies_.integrity.condition() == Condition::kSound;
}

// Members without a priority ask nobody, so a leader with a negative one has to act for them.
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
          .can_lead = can_lead(raft)};
}

Leadership::Decision Leadership::decide(const raft::RaftStatus& raft,
                                        const std::vector<MemberReport>& reports) {
  const bool is_current = std::exchange(surveyed_in_, std::nullopt) == raft.term;
  if (!is_current || raft.leader == MemberId(0) || raft.transferee != MemberId(0)) return {};
  if (asks_large_) {
    mtu_.take(reports);
    return {};
  }
  if (trouble_of(assess(raft)) != Trouble::kNone) return hand_over(raft, reports);
  return cares_about_priority(raft) ? follow_priority(raft, reports) : Decision();
}

Leadership::Decision Leadership::hand_over(const raft::RaftStatus& raft,
                                           const std::vector<MemberReport>& reports) {
  LeaderInTrouble leader = assess(raft);
  mtu_.forget_result();
  for (Candidate& candidate : leader.candidates) {
    const auto is_its = [&](const MemberReport& one) { return one.member.id == candidate.id; };
    const auto report = std::ranges::find_if(reports, is_its);
    const bool has_answered = report != reports.end() && report->has_answered;
    if (has_answered && report->own_state() != nullptr) candidate.state = report->state;
    if (!has_answered) candidate.loses_large_packets = false;
  }
  const Candidate* const successor = choose_successor(leader);
  if (successor == nullptr) return {};
  const Trouble trouble = trouble_of(leader);
  dependencies_.logger.warn(
      "leader makes no progress; handing over",
      {{"local-member-id", cluster::to_hex(raft.id)}, {"reason", reason_of(trouble)}});
  back_off();
  if (trouble != Trouble::kCannotCommit) return raft::TransferLeadership{successor->id};
  return raft::StepDown{kAbstainTimeouts * options_.election_ticks};
}

// Only one member acts on a choice, so that each attempt slows down the next.
Leadership::Decision Leadership::follow_priority(const raft::RaftStatus& raft,
                                                 const std::vector<MemberReport>& reports) {
  std::vector<MemberState> states = {describe(raft)};
  for (const MemberReport& report : reports) {
    if (report.member.id == raft.leader && !report.is_reachable) return {};
    if (const MemberState* const state = report.own_state()) states.push_back(*state);
  }
  const MemberId chosen = choose_by_priority(raft.leader, raft.conf_state.voters.size(), states);
  const auto state = std::ranges::find(states, chosen, &MemberState::member);
  if (state == states.end()) return {};
  if ((state->priority == 0 ? raft.leader : chosen) != raft.id) return {};
  dependencies_.logger.info("transferring leadership to a member with a higher priority",
                            {{"local-member-id", cluster::to_hex(raft.id)},
                             {"transferee-member-id", cluster::to_hex(chosen)},
                             {"transferee-priority", state->priority}});
  back_off();
  own_.restart_keeping_up();
  leading_.reset();
  return raft::TransferLeadership{chosen};
}

bool Leadership::observe_disk(const SlowLeader::Log& log, MemberId self) {
  const auto timing = slow_disk_.observe(log);
  if (!timing) return false;
  dependencies_.logger.warn("slow disk on the leader; transferring leadership",
                            {{"local-member-id", cluster::to_hex(self)},
                             {"local-write-took", base::format_duration(timing->local)},
                             {"quorum-write-took", base::format_duration(timing->quorum)}});
  return true;
}

void Leadership::back_off() {
  changes_ = std::min(changes_ + 1, kMaxDoublings);
  since_change_.reset();
  attempts_ = std::min(attempts_ + 1, kMaxDoublings);
}

}  // namespace etcd::node
