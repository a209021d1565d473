#include "node/replica.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <utility>

#include "apply/request.h"
#include "base/failpoint.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "node/first_wait_lines.h"
#include "node/leader_line.h"
#include "raft/codec.h"
#include "raft/quorum.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kFirstWaitNs = 5'000'000'000;
// Less than the time for which a member waits for its proposals.
constexpr std::int64_t kHeldForOthersNs = 3'000'000'000;
constexpr std::size_t kMostHeldForOthers = 4096;          // messages
constexpr std::size_t kMinUsefulLogBytes = std::size_t{128} << 20;
// Between two log lines about reads that wait for a leader.
constexpr std::int64_t kBetweenReportsNs = 500'000'000;

constexpr std::size_t kMaxSmallEntryBytes = 256;

// The contexts of the questions for Leadership begin with this. The barrier's are shorter.
constexpr std::string_view kCommitQuestion = "progress ";

std::string duration_text(std::int64_t ns) { return base::format_duration(base::Duration(ns)); }

std::vector<std::uint64_t> ids_of(const std::vector<Proposed>& proposals) {
  std::vector<std::uint64_t> ids;
  ids.reserve(proposals.size());
  for (const Proposed& one : proposals) ids.push_back(one.id);
  return ids;
}

// Names the logger of raft's lines, as etcd does.
const base::Logger::Fields& raft_logger() {
  static const base::Logger::Fields kName = {{"logger", "raft"}};
  return kName;
}

// The membership change in the proposal, if it has one.
std::optional<raft::ConfChange> change_in(const raft::Proposal& proposal) {
  for (const raft::ProposedEntry& entry : proposal.entries) {
    if (entry.type != raft::EntryType::kConfChange) continue;
    if (auto change = raft::decode_conf_change(entry.data)) return std::move(*change);
  }
  return std::nullopt;
}

// Whether the change may leave fewer working members than a quorum. A promotion does not count: its
// learner works already.
bool changes_voters(const raft::ConfChange& change, const raft::ConfState& conf) {
  const bool is_learner = std::ranges::binary_search(conf.learners, change.node_id);
  return !is_learner && (change.type == raft::ConfChangeType::kAddNode ||
                         change.type == raft::ConfChangeType::kRemoveNode);
}

// A leader of another history would write to the member's files, and its vote would count for that
// history. Raft still ticks, so a fenced leader steps down.
bool is_isolated(const Board& board) {
  return board.integrity.is_fenced() && !PLANTED(fenced_member_sends_a_snapshot);
}

// A leader of this term or a later one has every committed entry, unless its history is another.
// Raft would reject its entries for ever.
bool contradicts_committed_entry(const raft::Message& message, const raft::Raft& raft) {
  const auto* const append = std::get_if<raft::AppendRequest>(&message.body);
  return append != nullptr && message.term >= raft.term() &&
         append->prev_index == raft.committed() && append->prev_term != raft.committed_term();
}

bool is_only_voter(const raft::ConfState& state, MemberId id) {
  return state.voters.size() == 1 && state.voters.front() == id && state.voters_outgoing.empty();
}

}  // namespace

Replica::Replica(raft::Raft raft, const Options& options, Outlets outlets, Board& board,
                 base::Logger& logger)
    : raft_(std::move(raft)),
      id_(raft_.status().id),
      options_(options),
      outlets_(std::move(outlets)),
      board_(board),
      logger_(logger),
      paused_ns_(outlets_.paused_ns()),
      pace_(2 * options.tick_ns),
      leadership_(options.leadership, {.transport = outlets_.transport,
                                       .is_heard =
                                           [this](MemberId id) {
                                             return real_ns() - heard_at(id) <
                                                    2 * options_.standstill_ns;
                                           },
                                       .integrity = board.integrity,
                                       .logger = logger,
                                       .on_mtu_handover = outlets_.on_mtu_handover,
                                       .disk = &board.disk,
                                       .tail_load = [&board] { return board.tail_load(); }}),
      barrier_(options.first_question) {
  const raft::RaftStatus status = raft_.status();
  // The archive's writer reads these before the first step.
  board_.term.store(status.term.value);
  board_.committed.store(status.committed.value);
  applied_ = status.applied;
  barrier_.applied(applied_);
  only_voter_ = is_only_voter(status.conf_state, id_);
  // No other member can be elected, so the election begins at once.
  if (only_voter_) raft_.feed(raft::Campaign{});
}

std::int64_t Replica::step(std::int64_t now_ns) {
  now_ns_ = now_ns;
  if (next_tick_ns_ == 0) {
    next_tick_ns_ = now_ns + options_.tick_ns;
    contact_ns_ = now_ns;
  }
  look_for_standstill();
  outlets_.inboxes.replica.drain(drained_);
  for (ReplicaInput& input : drained_) take_in(input);
  drained_.clear();
  if (now_ns >= next_tick_ns_) {
    // A tick that is a little late does not delay the next one: on a busy machine, elections would
    // begin later and later. But ticks that were missed in a pause are left out: a burst of ticks
    // would start an election without a reason.
    next_tick_ns_ += options_.tick_ns;
    if (next_tick_ns_ <= now_ns) next_tick_ns_ = now_ns + options_.tick_ns;
    raft_.feed(raft::Tick{});
    look_for_others();
    note_contact();
    sent_.forget_if([&](const Proposed& one) { return is_unwanted(one.deadline_ns, one.id); });
    watch_progress();
    shorten_first_wait();
    if (!catch_ups_.empty()) catch_ups_.settle(raft_.status(), compact_to_, now_ns);
    compact();
  }
  look_for_leader();
  if (is_unsure()) carry_out_all();  // a message that came in may end the doubt
  send_clients_away();
  feed_proposals();
  const ReadBarrier::Counts before = barrier_.counts();
  barrier_.expire(now_ns);
  ask_for_readers();
  carry_out_all();
  // Readers that came while another question was under way, which has ended in this step.
  if (barrier_.has_unasked()) {
    ask_for_readers();
    carry_out_all();
  }
  report_reads(before);
  time_disk();
  settle_transfer(now_ns);
  publish();
  if (!is_unsure()) board_.replica_ran_ns.store(real_ns());
  return std::min(next_tick_ns_, barrier_.wake_at_ns());
}

// Another member may lead by now. The unread messages would tell, but a proposal that is taken
// before they are read would be lost.
void Replica::look_for_standstill() {
  const std::int64_t paused_before_ns = std::exchange(paused_ns_, outlets_.paused_ns());
  const std::int64_t late_ns = now_ns_ - next_tick_ns_ + (paused_ns_ - paused_before_ns);
  if (late_ns < options_.standstill_ns) return;
  for (auto& [id, heard_ns] : heard_ns_) heard_ns += late_ns;  // one question is enough
  if (!only_voter_) doubt();
}

// A member without a recorded time counts as heard just now.
std::int64_t Replica::heard_at(MemberId id) {
  return heard_ns_.try_emplace(id, real_ns()).first->second;
}

// When a leader last heard a quorum, or a follower its leader.
std::int64_t Replica::last_contact_ns() {
  if (raft_.role() != raft::Role::kLeader) {
    return raft_.leader() == MemberId(0) ? real_ns() : heard_at(raft_.leader());
  }
  if (raft_.is_alone()) return real_ns();
  const raft::RaftStatus status = raft_.status();
  const raft::ConfState& conf = status.conf_state;
  const auto heard = [&](MemberId id) {
    return static_cast<std::uint64_t>(id == id_ ? real_ns() : heard_at(id));
  };
  return static_cast<std::int64_t>(raft::joint_reached(conf.voters, conf.voters_outgoing, heard));
}

// Another member may lead by now. Then proposals are lost that the old leader takes, or that a
// follower forwards to it.
void Replica::look_for_others() {
  if (only_voter_ || is_unsure()) return;
  if (real_ns() - last_contact_ns() >= options_.standstill_ns) doubt();
}

void Replica::note_contact() {
  if (raft_.leader() != MemberId(0))
    contact_ns_ = std::max(contact_ns_, now_ns_ - (real_ns() - last_contact_ns()));
}

// A held proposal has never left this member, or is certainly lost. So its client may send it to
// another member.
void Replica::send_clients_away() {
  const auto lacks_leader = [&] {
    return !only_voter_ && now_ns_ - contact_ns_ >= options_.leaderless_outage_ns;
  };
  if (lacks_leader()) note_contact();  // A leader may have been heard since the last tick.
  const Outage outage = leadership_.judge_outage(lacks_leader());
  board_.outage.store(outage);
  if (outage == Outage::kNone) return;
  barrier_.send_away(outage);
  std::vector<std::uint64_t> ids;
  if (PLANTED(sends_away_what_has_left)) ids = ids_of(sent_.take_all());
  std::erase_if(held_, [&](const Proposed& held) {
    if (!is_sent_away(held.requester, outage)) return false;
    ids.push_back(held.id);
    return true;
  });
  if (!ids.empty()) outlets_.inboxes.apply.push(Rejected{std::move(ids), error_of(outage)});
}

// A member that was cut off for long may get a snapshot first. It would never learn what became of
// a proposal that the snapshot covers.
void Replica::look_for_leader() {
  if (raft_.leader() == MemberId(0) || leaderless_since_ns_ == 0) return;
  const bool was_long = now_ns_ - std::exchange(leaderless_since_ns_, 0) >= options_.standstill_ns;
  if (was_long && raft_.role() != raft::Role::kLeader) doubt();
}

void Replica::doubt() {
  ++doubts_;
  barrier_.ask({.deadline_ns = std::numeric_limits<std::int64_t>::max(), .done = [this](const Status&) { --doubts_; }, .asked_ns = now_ns_});
}

// If there were a leader, its heartbeat would arrive within two ticks after the other members
// answer. So the rest of the first election timeout is skipped. As in etcd, two other members must
// answer within five seconds of the start.
void Replica::shorten_first_wait() {
  if (options_.skipped_ticks == 0) return;
  if (first_wait_ends_ns_ == 0) first_wait_ends_ns_ = now_ns_ + kFirstWaitNs;
  if (raft_.leader() != MemberId(0) || now_ns_ > first_wait_ends_ns_) options_.skipped_ticks = 0;
  if (options_.skipped_ticks == 0) return;
  const std::size_t others = outlets_.others_answering();
  if (others < 2) return;
  const FirstWait wait{
      .member = id_, .election_ticks = options_.skipped_ticks + 2, .tick_ns = options_.tick_ns};
  base::Logger::Fields fields = skipping_fields(wait, options_.skipped_ticks);
  fields.emplace_back("active-remote-members", others);
  logger_.info("initialized peer connections; fast-forwarding election ticks", fields);
  for (; options_.skipped_ticks > 0; --options_.skipped_ticks) raft_.feed(raft::Tick{});
}

void Replica::take_in(ReplicaInput& input) {
  std::visit(Overloaded{
                 [&](ProposedBatch& batch) {
                   if (batch.leader_term != Term(0))
                     return held_for_leader_.push_back(std::move(batch));
                   hold(batch);
                 },
                 [&](ReadBarrier::Reader& reader) {
                   reader.asked_ns = now_ns_;
                   barrier_.ask(std::move(reader));
                 },
                 [&](raft::Applied& applied) { on_applied(applied.index); },
                 [&](raft::ApplyConfChange& change) {
                   // Another voter may be elected from here on: local reads end before raft knows of it.
                   board_.reads_are_local.store(false);
                   only_voter_ = false;
                   apply_membership(std::move(change));
                 },
                 [&](SnapshotMade& made) {
                   raft_.feed(raft::SnapshotTaken{std::move(made.snapshot)});
                   compact_to_ = std::max(compact_to_, made.compact);
                   compact();
                 },
                 [&](TransferLeader& transfer) { begin_transfer(std::move(transfer)); },
                 [&](raft::Persisted& persisted) { raft_.feed(persisted); },
                 [&](ProposedChange& change) { held_changes_.push_back(std::move(change)); },
                 [&](LookAtRaft& wanted) { wanted.look(raft_.status()); },
                 [&](raft::Receive& received) { receive(std::move(received)); },
                 [&](ReportUnreachable& report) { raft_.feed(report); },
                 [&](ReportGone& report) {
                   gone_.insert(report.member);
                   raft_.feed(report);
                 },
                 [&](SetHold& request) { set_hold(request); },
                 [&](IgnorePartner& request) { ignores_partner_ = request.is_set; },
                 [&](SendDb& request) { send_db(request.to); },
                 [&](Surveyed& surveyed) { take_answers(surveyed); },
                 [&](ReportSnapshot& report) {
                   if (is_for_repair(report)) sending_db_.erase(report.member);
                   raft_.feed(report);
                   catch_ups_.sent(report, now_ns_);
                   read_replicas_.on_snapshot_end(report.member, std::chrono::nanoseconds(now_ns_));
                   compact();
                 },
             },
             input);
}

// Raft forgets a leader that was removed, and elects the next one at once. But one more message
// from the old leader, already on its way, would make this member follow it for an election
// timeout.
void Replica::apply_membership(raft::ApplyConfChange change) {
  const MemberId leader = raft_.leader();
  const raft::ConfState before = raft_.status().conf_state;
  raft_.feed(std::move(change));
  if (raft_.leader() != leader) removed_leader_ = leader;
  if (raft_.status().conf_state.voters != before.voters) refuse_changes_of_voters();
}

// Each waiting change was allowed because it would leave a quorum of the previous voters. It might
// leave no quorum of the new ones.
void Replica::refuse_changes_of_voters() {
  const raft::ConfState conf = raft_.status().conf_state;
  std::erase_if(held_changes_, [&](const ProposedChange& held) {
    if (!changes_voters(held.change, conf)) return false;
    outlets_.inboxes.apply.push(Rejected{{held.change.id}, Error{Errc::kTooManyRequests}});
    return true;
  });
  std::erase_if(held_for_others_, [&](const Forwarded& held) {
    const auto change = change_in(std::get<raft::Proposal>(held.received.message.body));
    return change && changes_voters(*change, conf);
  });
}

void Replica::set_hold(SetHold& request) {
  raft_.feed(request.hold);
  PairStatus status{.raft = raft_.status(),
                    .partner = {},
                    .has_pending_change = raft_.has_unapplied_conf_change()};
  status.partner = partner_in(status.raft);
  if (status.partner != MemberId(0)) {
    status.silence = std::chrono::nanoseconds(real_ns() - heard_at(status.partner));
    status.is_gone = gone_.contains(status.partner);
    status.is_hold_suspended = request.hold.holds && !status.raft.is_alone &&
                               request.hold.voters_version == status.raft.voters_version;
  }
  request.done(std::move(status));
}

// A question that was sent before a long silence is probably lost.
void Replica::note_heard(MemberId from) {
  gone_.erase(from);
  const auto heard = heard_ns_.find(from);
  if (heard == heard_ns_.end()) return;
  const bool was_silent =
      real_ns() - std::exchange(heard->second, real_ns()) >= options_.standstill_ns;
  if (was_silent && from == asked_leader_) barrier_.leader_changed();
}

// A follower may forward proposals to a member that no longer leads, or may not. They are held for
// the next leader: raft would drop them, and their clients would wait in vain.
void Replica::receive(raft::Receive received) {
  if (received.message.from == removed_leader_ || is_isolated(board_)) return;
  note_heard(received.message.from);
  if (ignores_partner_ && received.message.from == partner_in(raft_.status())) return;
  auto* const proposal = std::get_if<raft::Proposal>(&received.message.body);
  if (proposal != nullptr && received.message.from == id_) return take_back(*proposal);
  if (proposal != nullptr && !takes_forwarded(*proposal)) {
    if (held_for_others_.size() >= kMostHeldForOthers) return;
    return held_for_others_.push_back({std::move(received), now_ns_ + kHeldForOthersNs});
  }
  if (contradicts_committed_entry(received.message, raft_)) {
    board_.integrity.report({.kind = Fault::Kind::kDifferentState,
                             .finder = Finder::kLeader,
                             .detail = "the leader has another entry at the committed index " +
                                       std::to_string(raft_.committed().value)});
    if (is_isolated(board_)) return;
  }
  if (!is_too_much(received.message)) raft_.feed(std::move(received));
}

// The leader's address refused the connection, or the old leader has passed the proposals on to
// this member. They go to the present leader.
void Replica::take_back(raft::Proposal& proposal) {
  std::vector<Proposed> lost;
  for (raft::ProposedEntry& entry : proposal.entries) {
    if (entry.type == raft::EntryType::kConfChange) {
      auto change = raft::decode_conf_change(entry.data);
      if (change) held_changes_.push_back({std::move(*change), now_ns_});
    }
    if (entry.type != raft::EntryType::kNormal) continue;
    const std::uint64_t id = apply::request_id({{}, {}, entry.type, entry.data});
    if (proposal.bound_term == Term(0)) {
      lost.push_back({.entry = std::move(entry.data), .id = id, .deadline_ns = now_ns_});
    } else if (std::optional<Proposed> sent = sent_.take_back(proposal.bound_term, id)) {
      lost.push_back(std::move(*sent));
    }
  }
  hold_again(std::move(lost));
}

// Holds those of the lost proposals whose callers still wait. Ids grow, so their order is the one
// in which each client has sent its writes.
void Replica::hold_again(std::vector<Proposed> lost) {
  if (lost.empty()) return;
  for (Proposed& one : lost) {
    const std::optional<Requester> requester = outlets_.waiters.requester_of(one.id);
    if (!requester) continue;
    one.requester = *requester;
    held_.push_back(std::move(one));
  }
  std::ranges::sort(held_, {}, &Proposed::id);
}

// If the db's disk is slower than the log's, the applied state that is not in the db yet would fill
// the memory. The leader sends refused entries again, unless it has forgotten them: then it has to
// send a snapshot. So the limit is higher for entries that arrive while a snapshot is installed,
// since all of them are applied at once after it.
bool Replica::is_too_much(const raft::Message& message) {
  const auto* append = std::get_if<raft::AppendRequest>(&message.body);
  if (append == nullptr || append->entries.empty()) return false;
  if (board_.disk.declines_entries()) return true;
  if (board_.snapshots_installing.load() > 0) behind_snapshot_ = append->entries.back().index;
  if (board_.tail_load() <= 1) {
    if (applied_ >= behind_snapshot_) behind_snapshot_ = LogIndex(0);
    return false;
  }
  if (behind_snapshot_ == LogIndex(0)) return true;
  const std::int64_t extra_bytes =
      std::min(static_cast<std::int64_t>(CatchUps::most_held_bytes(db_bytes())),
               board_.memory->limit(base::MemoryKind::kRaftLog));
  return board_.tail_bytes.load() - extra_bytes > board_.memory->limit(base::MemoryKind::kTail);
}

// Followers look at their own dbs only. If the leader's is the slowest, what they forward has to
// wait here, or the leader would run out of memory.
bool Replica::takes_forwarded_proposals() const {
  if (!takes_proposals()) return false;
  return raft_.role() != raft::Role::kLeader || board_.tail_load() <= 1;
}

// Raft would drop a membership change that comes too early, and its caller would wait in vain.
bool Replica::takes_forwarded(const raft::Proposal& proposal) const {
  const auto waits = [&](const raft::ProposedEntry& entry) {
    return entry.type == raft::EntryType::kNormal && waits_for_disk_space(entry.data.size(), 0);
  };
  if (std::ranges::any_of(proposal.entries, waits)) return false;
  return takes_forwarded_proposals() && !(raft_.has_unapplied_conf_change() && change_in(proposal));
}

// The alarm stops only the entries that follow it in the log, so those before it must fit on the
// disk. A leader with a full disk first raises the alarm, or hands over. Small entries always pass:
// among them are the alarm itself, and what frees space.
bool Replica::waits_for_disk_space(std::size_t entry_bytes, std::size_t fed_bytes) const {
  if (entry_bytes <= kMaxSmallEntryBytes || raft_.role() != raft::Role::kLeader) return false;
  const DiskState& disk = board_.disk;
  if (disk.is_full.load() && !disk.has_alarm.load()) return true;
  const auto unapplied = static_cast<std::int64_t>(raft_.uncommitted_bytes() + fed_bytes);
  return unapplied + board_.tail_bytes.load() > disk.max_in_flight_bytes.load();
}

std::size_t Replica::db_bytes() const { return static_cast<std::size_t>(board_.db_bytes.load(std::memory_order_relaxed)); }

// Called after all other messages are handled, since one of them may have ended this member's term.
// While the leader hands over to another member, proposals that only it may make are rejected.
void Replica::admit_as_leader() {
  if (is_unsure() && raft_.role() == raft::Role::kLeader) return;
  for (ProposedBatch& batch : std::exchange(held_for_leader_, {})) {
    if (raft_.role() == raft::Role::kLeader && raft_.term() == batch.leader_term && raft_.takes_proposals()) {
      hold(batch);
    } else {
      outlets_.inboxes.apply.push(Rejected{ids_of(batch.entries), Error{Errc::kNotLeader}});
    }
  }
}

void Replica::hold(ProposedBatch& batch) { std::ranges::move(batch.entries, std::back_inserter(held_)); }

bool Replica::is_unwanted(std::int64_t deadline_ns, std::uint64_t id) const {
  return deadline_ns <= now_ns_ && !outlets_.waiters.has(id);
}

// Drops proposals whose callers have got a timeout. Otherwise all proposals of an hour without a
// leader would gather, and be written after it.
void Replica::drop_late() {
  std::erase_if(held_changes_, [&](const ProposedChange& held) {
    return is_unwanted(held.deadline_ns, held.change.id);
  });
  std::erase_if(held_, [&](const Proposed& one) { return is_unwanted(one.deadline_ns, one.id); });
  std::erase_if(held_for_others_,
                [&](const Forwarded& held) { return held.until_ns <= now_ns_; });
}

void Replica::feed_proposals() {
  drop_late();
  if (takes_proposals()) feed_membership_changes();
  if (PLANTED(repeats_when_the_term_ends) && sent_.has_earlier_than(raft_.term()))
    hold_again(sent_.take_all());
  // The proposals that only this leader may make follow these, and must not wait for the next one.
  const std::size_t may_wait = held_.size();
  admit_as_leader();
  if (!takes_proposals()) return;
  feed_forwarded();
  if (held_.empty()) return;
  // A member that takes no entries would never learn the outcome.
  const bool clients_wait = sent_.has_earlier_than(raft_.term()) || board_.disk.declines_entries();
  std::vector<Proposed> own;
  std::vector<Proposed> of_clients;
  std::vector<Proposed> waiting;
  of_clients.reserve(held_.size());
  std::size_t fed_bytes = 0;
  for (std::size_t i = 0; i < held_.size(); ++i) {
    Proposed& one = held_[i];
    const bool is_own = one.requester == Requester::kMember;
    if ((!is_own && clients_wait) ||
        (i < may_wait && waits_for_disk_space(one.entry.size(), fed_bytes))) {
      waiting.push_back(std::move(one));
      continue;
    }
    fed_bytes += one.entry.size();
    (is_own ? own : of_clients).push_back(std::move(one));
  }
  held_.clear();
  std::ranges::move(waiting, std::back_inserter(held_));
  const bool has_both = !own.empty() && !of_clients.empty();
  if (!own.empty()) feed(std::move(own), false);
  if (has_both) carry_out_all();
  if (!of_clients.empty()) feed(std::move(of_clients), binds_proposals());
}

void Replica::feed_forwarded() {
  if (!takes_forwarded_proposals()) return;
  for (Forwarded& held : std::exchange(held_for_others_, {})) {
    if (takes_forwarded(std::get<raft::Proposal>(held.received.message.body))) {
      raft_.feed(std::move(held.received));
    } else {
      held_for_others_.push_back(std::move(held));
    }
  }
}

// A leader's own entries are of its term anyway. A sole voter loses none of them.
bool Replica::binds_proposals() const {
  if (raft_.role() == raft::Role::kLeader) return !only_voter_;
  return outlets_.transport.link(raft_.leader()).takes_bound_proposals;
}

// The proposals are one input of raft, so it drops all of them or none. Carry out the output before
// the next call.
void Replica::feed(std::vector<Proposed> proposals, bool is_bound) {
  raft::Propose input{.data = {}, .is_bound = is_bound};
  input.data.reserve(proposals.size());
  fed_ids_ = ids_of(proposals);
  for (Proposed& one : proposals) {
    input.data.push_back(one.entry);
    if (is_bound || (PLANTED(repeats_an_unbound_proposal) && one.requester != Requester::kMember))
      sent_.add(raft_.term(), std::move(one));
  }
  raft_.feed(std::move(input));
}

// The callers learn that their proposals were never in the log, and whether another member may take
// them now.
void Replica::reject_fed(raft::DropReason reason) {
  for (const std::uint64_t id : fed_ids_) (void)sent_.take_back(raft_.term(), id);
  const bool is_too_much = reason == raft::DropReason::kTooMuchUncommitted;
  const Error error{is_too_much ? Errc::kTooManyRequests : Errc::kNoLeader};
  outlets_.inboxes.apply.push(Rejected{std::exchange(fed_ids_, {}), error});
}

// Feeds one change at a time and carries out its output, so that it is certain which change raft
// has dropped. The leader keeps the others until that change is applied.
void Replica::feed_membership_changes() {
  for (ProposedChange& proposed : std::exchange(held_changes_, {})) {
    if (raft_.has_unapplied_conf_change()) {
      held_changes_.push_back(std::move(proposed));
      continue;
    }
    if (raft_.needs_other_voter(proposed.change)) {
      outlets_.inboxes.apply.push(Rejected{{proposed.change.id}, Error{Errc::kUnhealthy}});
      continue;
    }
    carry_out_all();
    fed_ids_ = {proposed.change.id};
    raft_.feed(raft::ProposeConfChange{std::move(proposed.change)});
    carry_out_all();
  }
}

void Replica::carry_out_all() {
  for (raft::Output output = raft_.flush(); !output.empty(); output = raft_.flush()) carry_out(std::move(output));
}

void Replica::carry_out(raft::Output output) {
  for (const raft::Note& note : output.notes) take_note(note);
  // This member has lost entries that it had confirmed, or the leader has another history. Its
  // messages may be wrong, so it sends none.
  if (output.fatal) {
    if (PLANTED(a_short_log_counts_as_damaged))
      board_.integrity.report({Fault::Kind::kDamagedLog, Finder::kLeader, *output.fatal, true});
    logger_.error("the WAL contradicts the leader; keeping the data", {{"choices", kChoices}});
    logger_.fatal(*output.fatal);
  }
  if (is_isolated(board_)) {
    output.send_now.clear();
    if (output.persist) output.persist->then_send.clear();
  }
  if (output.soft_state) on_soft_state(*output.soft_state);
  if (output.conf_state) on_conf_state(*output.conf_state);
  if (output.conf_change_error) logger_.warn("ignored a membership change", {{"error", *output.conf_change_error}});
  // Stored before the messages leave: other members may apply the entries, and their clients may
  // then read from this member.
  board_.committed.store(raft_.committed().value);
  if (raft_.role() == raft::Role::kLeader) FAILPOINT(raftBeforeLeaderSend);
  if (!output.send_now.empty()) send(std::move(output.send_now));
  FAILPOINT(raftBeforeSave);
  if (!output.dropped.empty()) reject_fed(output.dropped.front());
  fed_ids_.clear();
  if (output.persist && output.persist->snapshot)
    sent_.see_snapshot(output.persist->snapshot->metadata.term);
  hold_again(sent_.see_committed(output.committed));
  if (output.persist) outlets_.inboxes.disk.push(std::move(*output.persist));
  catch_ups_.committed(output.committed);
  if (!output.committed.empty()) {
    outlets_.inboxes.apply.push(CommitTime{now_ns_});
    outlets_.inboxes.apply.push(std::move(output.committed));
  }
  for (const raft::ReadState& read : output.reads) {
    if (read.context.view().starts_with(kCommitQuestion)) {
      leadership_.learn_commit(read.index);
      board_.leaders_commit.store(read.index.value);
    } else {
      barrier_.answered(read.context, read.index);
    }
  }
  for (const base::SharedBytes& context : output.reads_dropped) barrier_.dropped(context);
  FAILPOINT(raftBeforeAdvance);
}

// The apply stage sends snapshots: raft's copy may be old, and the db has to travel with it.
void Replica::send(std::vector<raft::Message> messages) {
  const auto is_snapshot = [](const raft::Message& message) { return std::holds_alternative<raft::InstallSnapshot>(message.body); };
  const auto snapshots = std::stable_partition(messages.begin(), messages.end(), std::not_fn(is_snapshot));
  for (auto message = snapshots; message != messages.end(); ++message) {
    if (!is_for_repair(*message) &&
        !read_replicas_.may_send_snapshot(message->to, std::chrono::nanoseconds(now_ns_))) {
      raft_.feed(ReportSnapshot{message->to, message->term, false});
      continue;
    }
    catch_ups_.sending(message->to, message->term, db_bytes());
    outlets_.inboxes.apply.push(SendSnapshot{std::move(*message)});
  }
  messages.erase(snapshots, messages.end());
  for (const raft::Message& message : messages) {
    if (std::holds_alternative<raft::Heartbeat>(message.body)) note_heartbeat(message.to);
  }
  if (!messages.empty()) outlets_.transport.send(std::move(messages));
}

// It takes the way of a snapshot, so a leader keeps the entries that follow the db.
void Replica::send_db(MemberId to) {
  if (!sending_db_.insert(to).second) return;
  send({{.from = id_, .to = to, .term = ForRepair::kTermOnWire, .body = raft::InstallSnapshot()}});
}

void Replica::note_heartbeat(MemberId to) {
  const auto late_ns = pace_.sent(to, real_ns());
  if (!late_ns) return;
  board_.late_heartbeats.fetch_add(1, std::memory_order_relaxed);
  logger_.warn("leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
               {{"to", cluster::to_hex(to)},
                {"heartbeat-interval", duration_text(options_.tick_ns)},
                {"expected-duration", duration_text(pace_.limit_ns())},
                {"exceeded-duration", duration_text(*late_ns)}});
}

// A member that lacks forgotten entries gets a snapshot. That costs less than entries that are
// larger than the db, unless the member has just had one.
void Replica::compact() {
  const auto limit = static_cast<std::size_t>(board_.memory->limit(base::MemoryKind::kRaftLog));
  const std::size_t useful = std::max(kMinUsefulLogBytes, db_bytes());
  const LogIndex needless = read_replicas_.limit_compaction(compact_to_);
  raft_.feed(catch_ups_.empty() ? raft::Compact{needless, std::min(limit, useful)}
                                : raft::Compact{LogIndex(0), limit});
  log_charge_.set(static_cast<std::int64_t>(raft_.log_bytes()));
}

void Replica::take_note(const raft::Note& note) {
  switch (note.level) {
    case raft::NoteLevel::kDebug: return logger_.debug(note.text, raft_logger());
    case raft::NoteLevel::kInfo: return logger_.info(note.text, raft_logger());
    case raft::NoteLevel::kWarn: return logger_.warn(note.text, raft_logger());
    case raft::NoteLevel::kError: return logger_.warn(note.text, raft_logger());
  }
}

void Replica::on_soft_state(const raft::SoftState& state) {
  const bool leads = state.role == raft::Role::kLeader;
  if (const MemberId before(board_.leader.load()); state.leader != before) {
    const LeaderChange change{id_, before, state.leader, raft_.term()};
    logger_.info(leader_line(change), raft_logger());
  }
  if (!leads) {
    board_.reads_are_local.store(false);
    pace_.forget();
  }
  if (state.leader != MemberId(0) && state.leader.value != board_.leader.load()) {
    board_.leader_changes.fetch_add(1);
    board_.leader_since_ns.store(now_ns_, std::memory_order_relaxed);
  }
  if (state.leader != asked_leader_) barrier_.leader_changed();
  board_.leader.store(state.leader.value);
  board_.is_leader.store(leads);
  if (leads && led_term_ != raft_.term()) {
    led_term_ = raft_.term();
    led_from_ = raft_.last_index().prev();  // the last entry is already of this term
  } else if (!leads) {
    led_term_ = Term(0);
  }
  board_.led_term.store(led_term_.value);
}

void Replica::on_conf_state(const raft::ConfState& state) {
  only_voter_ = is_only_voter(state, id_);
  if (only_voter_ && raft_.leader() == MemberId(0)) raft_.feed(raft::Campaign{});
}

void Replica::on_applied(LogIndex index) {
  applied_ = index;
  raft_.feed(raft::Applied{index});
  barrier_.applied(index);
}

void Replica::ask_for_readers() {
  if (raft_.leader() != MemberId(0)) {
    leaderless_since_ns_ = 0;
    auto question = barrier_.next_question(now_ns_);
    if (!question) return;
    asked_leader_ = raft_.leader();
    return raft_.feed(raft::ReadIndex{*question});
  }
  if (leaderless_since_ns_ == 0) leaderless_since_ns_ = reads_reported_ns_ = now_ns_;
  const bool is_patient = now_ns_ - leaderless_since_ns_ < options_.leaderless_patience_ns;
  if (barrier_.has_unasked() && now_ns_ - reads_reported_ns_ >= kBetweenReportsNs) {
    reads_reported_ns_ = now_ns_;
    is_patient ? log_slow_read() : log_failed_read();
  }
  if (is_patient) return;
  barrier_.refuse_unasked(now_ns_ - options_.least_read_wait_ns, Error{Errc::kNoLeader});
}

void Replica::begin_transfer(TransferLeader transfer) {
  logger_.info("leadership transfer starting",
               {{"local-member-id", cluster::to_hex(id_)},
                {"current-leader-member-id", cluster::to_hex(raft_.leader())},
                {"transferee-member-id", cluster::to_hex(transfer.to)}});
  transfer.begun_ns = now_ns_;
  transfer.from = raft_.leader();
  raft_.feed(raft::TransferLeadership{transfer.to});
  transfers_.push_back(std::move(transfer));
}

// A leader of Go drops a question if one with the same context is waiting.
void Replica::watch_progress() {
  const raft::RaftStatus status = raft_.status();
  read_replicas_.observe(status, outlets_.transport);
  const Leadership::Questions questions = leadership_.tick(status);
  board_.stall.store(leadership_.stall());
  if (!questions.of_progress.empty()) outlets_.survey(questions);
  if (questions.of_disk) outlets_.propose_nothing();
  if (!questions.of_commit_index) return;
  raft_.feed(raft::ReadIndex{base::SharedBytes(std::string(kCommitQuestion) + cluster::to_hex(id_) +
                                               " " + std::to_string(++commit_questions_))});
}

void Replica::take_answers(const Surveyed& surveyed) {
  std::visit(Overloaded{[](std::monostate) {},
                        [&](raft::TransferLeadership transfer) { transfer_to(transfer.to); },
                        [&](raft::StepDown step_down) { raft_.feed(step_down); }},
             leadership_.decide(raft_.status(), surveyed.reports));
}

void Replica::time_disk() {
  if (only_voter_) return;
  const SlowLeader::Log log{
      .now = std::chrono::nanoseconds(now_ns_),
      .last = raft_.last_index(),
      .durable = raft_.durable(),
      .committed = raft_.committed(),
      .unpersisted_committed_bytes = raft_.unpersisted_committed_bytes(),
      .may_hand_over = raft_.role() == raft::Role::kLeader && transfers_.empty()};
  leadership_.observe_disk(log);
}

void Replica::transfer_to(MemberId to) {
  begin_transfer(
      {.to = to,
       .deadline_ns = now_ns_ + options_.tick_ns * options_.leadership.election_ticks,
       .done = [this](const Status& outcome) {
         if (outcome) return;
         logger_.warn("leadership transfer failed",
                      {{"local-member-id", cluster::to_hex(id_)}, base::LogField(outcome.error())});
       }});
}

void Replica::settle_transfer(std::int64_t now_ns) {
  auto settled = [&](TransferLeader& transfer) {
    if (raft_.leader() == transfer.to) {
      logger_.info("leadership transfer finished",
                   {{"local-member-id", cluster::to_hex(id_)},
                    {"old-leader-member-id", cluster::to_hex(transfer.from)},
                    {"new-leader-member-id", cluster::to_hex(transfer.to)},
                    {"took", duration_text(now_ns - transfer.begun_ns)},
                    {"current-leader-member-id", cluster::to_hex(transfer.from)},
                    {"transferee-member-id", cluster::to_hex(transfer.to)}});
      transfer.done({});
    } else if (now_ns >= transfer.deadline_ns) {
      transfer.done(fail(Errc::kLeaderTransferTimeout));
    } else {
      return false;
    }
    return true;
  };
  std::erase_if(transfers_, settled);
}

void Replica::log_slow_read() {
  logger_.warn("waiting for ReadIndex response took too long, retrying",
               {{"retry-timeout", "500ms"}});
}

void Replica::log_failed_read() {
  logger_.warn("timed out waiting for read index response (local node might have slow network)");
}

void Replica::report_reads(const ReadBarrier::Counts& before) {
  const ReadBarrier::Counts& now = barrier_.counts();
  if (now.repeated != before.repeated) log_slow_read();
  if (now.timed_out != before.timed_out) log_failed_read();
  if (now.late != before.late) {
    logger_.warn("ignored out-of-date read index response; local node read indexes queueing up and waiting to be in sync with leader");
  }
}

void Replica::publish() {
  board_.term.store(raft_.term().value);
  board_.committed.store(raft_.committed().value);
  board_.reads_are_local.store(led_term_ != Term(0) && (only_voter_ || PLANTED(every_leader_reads_alone)) && applied_ > led_from_);
  board_.is_alone.store(raft_.is_alone());
  board_.reads_failed.store(barrier_.counts().failed);
  board_.slow_reads.store(barrier_.counts().late + barrier_.counts().timed_out);
}

void Replica::stop() {
  const Error stopped{Errc::kStopped};
  outlets_.inboxes.replica.drain(drained_);
  for (ReplicaInput& input : drained_) {
    if (auto* reader = std::get_if<ReadBarrier::Reader>(&input)) barrier_.ask(std::move(*reader));
    if (auto* transfer = std::get_if<TransferLeader>(&input)) transfers_.push_back(std::move(*transfer));
    if (auto* wanted = std::get_if<LookAtRaft>(&input)) wanted->look(raft_.status());
  }
  drained_.clear();
  barrier_.fail_all(stopped);
  for (TransferLeader& transfer : std::exchange(transfers_, {})) transfer.done(fail(stopped));
}

}  // namespace etcd::node
