// Terms, roles, votes and the clock (thesis 3.4, 3.6, 4.2.3, 6.2, 9.6).

#include <algorithm>
#include <utility>

#include "raft/core.h"

namespace etcd::raft {

namespace {

const char* vote_name(VoteKind kind) { return kind == VoteKind::kPreVote ? "MsgPreVote" : "MsgVote"; }
const char* vote_response_name(VoteKind kind) { return kind == VoteKind::kPreVote ? "MsgPreVoteResp" : "MsgVoteResp"; }

}  // namespace

void Raft::Core::tick_follower() {
  ++election_elapsed_;
  if (!can_be_leader() || ticks_ < abstains_until_tick_) return;
  // Whoever is not heard then, since the others still count on the leader, is back when its time has come: that goes on as if nothing had happened.
  if (ticks_ == succession_tick_ && role_ == Role::kFollower && leader_ == MemberId(0)) return on(Campaign{});
  if (election_elapsed_ < election_timeout_) return;
  election_elapsed_ = 0;
  on(Campaign{});
}

void Raft::Core::tick_leader() {
  ++leading_.heartbeat_elapsed;
  ++election_elapsed_;
  if (disk_is_stalled()) {
    note(kWarn, "{} stepped down to follower since its disk has not answered for {} ticks",
         config_.id, config_.disk_stall_ticks);
    return step_down();
  }
  if (election_elapsed_ >= config_.election_tick) {
    election_elapsed_ = 0;
    if (config_.check_quorum) check_quorum();
    leading_.transferee = MemberId(0);  // a transfer has one election timeout
  }
  if (role_ != Role::kLeader || leading_.heartbeat_elapsed < config_.heartbeat_tick) return;
  leading_.heartbeat_elapsed = 0;
  broadcast_heartbeat();
}

void Raft::Core::check_quorum() {
  Votes active;
  for (auto& [id, progress] : members_.progress) active[id] = progress.recent_active;
  const ConfState& conf = quorum_conf();
  if (joint_vote(conf.voters, conf.voters_outgoing, active) != VoteResult::kWon) {
    note(kWarn, "{} stepped down to follower since quorum is not active", config_.id);
    return step_down();
  }
  for (auto& [id, progress] : members_.progress) {
    if (id != config_.id) progress.recent_active = false;
  }
}

// A leader whose disk hangs can neither commit its own entries nor serve; the others can do without it (etcd issues 13527, 15440).
bool Raft::Core::disk_is_stalled() const {
  if (config_.disk_stall_ticks == 0 || members_.singleton() || writes_.empty()) return false;
  if (is_alone()) return false;
  return ticks_ - writes_.oldest().tick >= config_.disk_stall_ticks;
}

// Becomes a follower, and asks the voter with the longest acknowledged log to campaign at once.
// The request may arrive late, since a member that has reached a later term ignores it.
// After packet loss, a majority may have longer logs than the chosen voter. Its election then
// fails, and the cluster waits for another election timeout.
void Raft::Core::step_down() {
  std::pair<LogIndex, MemberId> longest;
  for (const MemberId id : members_.all_voters()) {
    if (id != config_.id) longest = std::max(longest, {progress_of(id)->match(), id});
  }
  become_follower(term_, MemberId(0));
  if (config_.names_successor && longest.second != MemberId(0)) send(longest.second, TimeoutNow{});
}

void Raft::Core::on(StepDown event) {
  if (role_ != Role::kLeader) return;
  abstains_until_tick_ = ticks_ + event.abstain_ticks;
  step_down();
}

void Raft::Core::reset(Term term) {
  if (term != term_) {
    term_ = term;
    vote_ = MemberId(0);
  }
  leader_ = MemberId(0);
  succession_tick_ = 0;
  election_elapsed_ = 0;
  election_timeout_ =
      config_.election_tick + static_cast<std::uint32_t>(rng_.below(config_.election_tick));
  votes_.clear();
  for (auto& [id, progress] : members_.progress) {
    progress = Progress(log_.last().next(), new_progress().inflights);
    if (id == config_.id) progress.acknowledge(log_.durable());
  }
  drop_reads();
  leading_ = Leading{};
}

void Raft::Core::become_follower(Term term, MemberId leader) {
  reset(term);
  leader_ = leader;
  role_ = Role::kFollower;
  note(kInfo, "{} became follower at term {}", config_.id, term_);
}

// Neither term nor vote change: nothing has happened yet.
void Raft::Core::become_pre_candidate() {
  votes_.clear();
  leader_ = MemberId(0);
  role_ = Role::kPreCandidate;
  note(kInfo, "{} became pre-candidate at term {}", config_.id, term_);
}

void Raft::Core::become_candidate() {
  reset(term_.next());
  vote_ = config_.id;
  role_ = Role::kCandidate;
  note(kInfo, "{} became candidate at term {}", config_.id, term_);
}

void Raft::Core::become_leader() {
  reset(term_);
  leader_ = config_.id;
  role_ = Role::kLeader;
  Progress& own = *progress_of(config_.id);
  own.become_replicate();
  own.recent_active = true;
  // There may be a membership change anywhere in the log; to wait for all of it is cheaper than to look.
  leading_.pending_conf_index = log_.last();
  append_own({ProposedEntry{}});
  note(kInfo, "{} became leader at term {}", config_.id, term_);
}

void Raft::Core::on(Campaign) { hup(config_.pre_vote ? CampaignKind::kPreVote : CampaignKind::kElection); }

void Raft::Core::hup(CampaignKind kind) {
  if (role_ == Role::kLeader) {
    note(kDebug, "{} ignoring MsgHup because already leader", config_.id);
  } else if (!can_be_leader()) {
    note(kWarn, "{} is unpromotable and can not campaign", config_.id);
  } else if (log_.has_conf_change(applied_, committed_)) {
    note(kWarn,
         "{} cannot campaign at term {} since there are still pending configuration changes to "
         "apply",
         config_.id, term_);
  } else if (term_.value >= kUnlimited - 1) {
    note(kError, "{} cannot campaign: terms are used up", config_.id);
  } else {
    note(kInfo, "{} is starting a new election at term {}", config_.id, term_);
    campaign(kind);
  }
}

bool Raft::Core::can_be_leader() const { return members_.is_voter(config_.id) && installing_.empty(); }

// A vote is asked for only once the own term and vote are durable. Else a candidate could win by the others' votes, send entries, crash, come
// back in the old term, win the same term again and send others in their place.
// The own (pre-)vote takes the same way through the disk. So a member whose disk hangs may win a pre-vote by those of the others, but no election.
void Raft::Core::campaign(CampaignKind kind) {
  VoteKind vote = kind == CampaignKind::kPreVote ? VoteKind::kPreVote : VoteKind::kVote;
  vote == VoteKind::kPreVote ? become_pre_candidate() : become_candidate();
  Term term = vote == VoteKind::kPreVote ? term_.next() : term_;
  EntryId last = log_.last_id();
  own_vote_ = OwnVote{vote, term};
  for (MemberId id : members_.all_voters()) {
    if (id == config_.id) continue;
    note(kInfo, "{} [logterm: {}, index: {}] sent {} request to {} at term {}", config_.id,
         last.term, last.index, vote_name(vote), id, term_);
    VoteRequest request{vote, last.index, last.term, kind == CampaignKind::kTransfer};
    vote == VoteKind::kPreVote ? send_at(term, id, request) : send_after_persist(term, id, request);
  }
}

void Raft::Core::poll(MemberId from, VoteKind kind, bool granted) {
  note(kInfo, "{} received {}{} from {} at term {}", config_.id, vote_response_name(kind),
       granted ? "" : " rejection", from, term_);
  votes_.try_emplace(from, granted);
  std::size_t yes = 0;
  std::size_t no = 0;
  for (auto [voter, vote] : votes_) {
    if (members_.is_voter(voter)) ++(vote ? yes : no);
  }
  note(kInfo, "{} has received {} {} votes and {} vote rejections", config_.id, yes,
       vote_response_name(kind), no);
  const ConfState& conf = quorum_conf();
  switch (joint_vote(conf.voters, conf.voters_outgoing, votes_)) {
    case VoteResult::kPending: return;
    case VoteResult::kLost: return become_follower(term_, MemberId(0));
    case VoteResult::kWon: break;
  }
  if (role_ == Role::kPreCandidate) return campaign(CampaignKind::kElection);
  become_leader();
  broadcast_append();
}

// Have we heard a leader within the minimum election timeout? Then it needs no successor.
bool Raft::Core::in_lease() const { return config_.check_quorum && leader_ != MemberId(0) && election_elapsed_ < config_.election_tick; }

// Learners vote too: one that was promoted may not know it yet, and its vote may be needed to let it know.
void Raft::Core::handle_vote_request(const Message& message, const VoteRequest& request) {
  bool pre_vote = request.kind == VoteKind::kPreVote;
  bool free = vote_ == message.from || (vote_ == MemberId(0) && leader_ == MemberId(0)) || (pre_vote && message.term > term_);
  bool granted = free && log_.is_up_to_date({request.last_term, request.last_index});
  EntryId last = log_.last_id();
  note(kInfo,
       "{} [logterm: {}, index: {}, vote: {}] {} {} {} {} [logterm: {}, index: {}] at term {}",
       config_.id, last.term, last.index, vote_, granted ? "cast" : "rejected",
       vote_name(request.kind), granted ? "for" : "from", message.from, request.last_term,
       request.last_index, term_);
  // A granted pre-vote carries the term asked for, which may be ahead of ours; a rejection brings a candidate that is behind to our term.
  send_after_persist(granted ? message.term : term_, message.from, VoteResponse{request.kind, granted});
  if (!granted || pre_vote) return;
  election_elapsed_ = 0;
  vote_ = message.from;
}

void Raft::Core::on(TransferLeadership event) {
  if (role_ == Role::kLeader) return handle_transfer(event.to);
  if (role_ != Role::kFollower) return;
  if (leader_ == MemberId(0)) {
    note(kInfo, "{} no leader at term {}; dropping leader transfer msg", config_.id, term_);
    return;
  }
  out_.send_now.push_back({event.to, leader_, term_, TransferRequest{}});
}

// Until the transfer ends or an election timeout passes, proposals are dropped, so that the transferee can catch up (thesis 3.10).
void Raft::Core::handle_transfer(MemberId to) {
  Progress* progress = progress_of(to);
  if (!progress) return note(kDebug, "{} no progress available for {}", config_.id, to);
  if (members_.is_learner(to)) {
    return note(kDebug, "{} is learner. Ignored transferring leadership", config_.id);
  }
  if (is_alone()) return note(kInfo, "{} is alone. Ignored transferring leadership", config_.id);
  if (leading_.transferee == to) {
    return note(
        kInfo,
        "{} [term {}] transfer leadership to {} is in progress, ignores request to same node {}",
        config_.id, term_, to, to);
  }
  if (leading_.transferee != MemberId(0)) {
    note(kInfo, "{} [term {}] abort previous transferring leadership to {}", config_.id, term_,
         leading_.transferee);
    leading_.transferee = MemberId(0);
  }
  if (to == config_.id) {
    return note(kDebug, "{} is already leader. Ignored transferring leadership to self",
                config_.id);
  }
  note(kInfo, "{} [term {}] starts to transfer leadership to {}", config_.id, term_, to);
  election_elapsed_ = 0;
  leading_.transferee = to;
  if (progress->match() == log_.last()) {
    send(to, TimeoutNow{});
    note(kInfo, "{} sends MsgTimeoutNow to {} immediately as {} already has up-to-date log",
         config_.id, to, to);
  } else {
    send_append(to);
  }
}

void Raft::Core::on(ForgetLeader) {
  if (role_ != Role::kFollower || leader_ == MemberId(0)) return;
  note(kInfo, "{} forgetting leader {} at term {}", config_.id, leader_, term_);
  leader_ = MemberId(0);
}

// The first tick is left to the others, to find out as well: until then they would not listen. Without a pre-vote a mistake would end the leader's term.
void Raft::Core::on(ReportGone event) {
  if (role_ != Role::kFollower || event.member != leader_ || !config_.pre_vote) return;
  on(ForgetLeader{});
  succession_tick_ = ticks_ + 2 + rng_.below(1 + config_.election_tick / 4);
}

}  // namespace etcd::raft
