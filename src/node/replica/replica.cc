#include "node/replica/replica.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/go_text.h"
#include "base/plant.h"
#include "node/replica/first_wait_lines.h"
#include "node/replica/leader_line.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kFirstWaitNs = 5'000'000'000;
constexpr std::size_t kMinUsefulLogBytes = std::size_t{128} << 20;
// Between two log lines about reads that wait for a leader.
constexpr std::int64_t kBetweenReportsNs = 500'000'000;

constexpr std::size_t kMaxSmallEntryBytes = 256;

// The contexts of the questions for Leadership begin with this. The barrier's are shorter.
constexpr std::string_view kCommitQuestion = "progress ";

std::string duration_text(std::int64_t ns) { return base::format_duration(base::Duration(ns)); }

// Names the logger of raft's lines, as etcd does.
const base::Logger::Fields& raft_logger() {
  static const base::Logger::Fields kName = {{"logger", "raft"}};
  return kName;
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

ProposalQueue::Callers callers_of(Waiters& waiters, Inboxes& inboxes) {
  return {.is_waiting = std::bind_front(&Waiters::has, &waiters),
          .requester_of = std::bind_front(&Waiters::requester_of, &waiters),
          .reject = [&inboxes](Rejected rejected) { inboxes.apply.push(std::move(rejected)); }};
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
      proposals_(callers_of(outlets_.waiters, outlets_.inboxes)),
      contact_({.self = id_,
                .standstill = Duration(options.standstill_ns),
                .paused = Duration(outlets_.paused_ns())}),
      pace_(2 * options.tick_ns),
      leadership_(options.leadership, {.transport = outlets_.transport,
                                       .is_heard =
                                           [this](MemberId id) {
                                             return contact_.silence_of(id).count() <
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
  if (next_tick_ns_ == 0) next_tick_ns_ = now_ns + options_.tick_ns;
  look_for_standstill();
  outlets_.inboxes.replica.drain(drained_);
  for (ReplicaInput& input : drained_) take_in(input);
  drained_.clear();
  if (now_ns >= next_tick_ns_) tick();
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
  transfers_.settle(raft_.leader(), now());
  publish();
  if (!is_unsure()) board_.replica_ran_ns.store(contact_.now_with_pauses().count());
  return std::min(next_tick_ns_, barrier_.wake_at_ns());
}

// A tick that is a little late does not delay the next one: on a busy machine, elections would
// begin later and later. But ticks that were missed in a pause are left out: a burst of ticks
// would start an election without a reason.
void Replica::tick() {
  next_tick_ns_ += options_.tick_ns;
  if (next_tick_ns_ <= now_ns_) next_tick_ns_ = now_ns_ + options_.tick_ns;
  raft_.feed(raft::Tick{});
  look_for_others();
  note_contact();
  proposals_.forget_late_sent(now());
  watch_progress();
  shorten_first_wait();
  if (!catch_ups_.empty()) catch_ups_.settle(raft_.status(), compact_to_, now_ns_);
  compact();
}

// Another member may lead by now. The unread messages would tell, but a proposal that is taken
// before they are read would be lost.
void Replica::look_for_standstill() {
  const bool has_stood_still = contact_.begin_step(
      {.now = now(), .paused = Duration(outlets_.paused_ns()), .due = Duration(next_tick_ns_)});
  if (has_stood_still && !only_voter_) doubt();
}

// Returns for how long a leader has not heard a quorum, or a follower its leader.
Replica::Duration Replica::silence() {
  if (raft_.role() != raft::Role::kLeader)
    return raft_.leader() == MemberId(0) ? Duration() : contact_.silence_of(raft_.leader());
  return raft_.is_alone() ? Duration() : contact_.silence_of_quorum(raft_.status().conf_state);
}

// Another member may lead by now. Then proposals are lost that the old leader takes, or that a
// follower forwards to it.
void Replica::look_for_others() {
  if (only_voter_ || is_unsure()) return;
  if (silence().count() >= options_.standstill_ns) doubt();
}

void Replica::note_contact() {
  if (raft_.leader() != MemberId(0)) contact_.note_contact(silence());
}

void Replica::send_clients_away() {
  const auto lacks_leader = [&] {
    return !only_voter_ && contact_.time_without_contact().count() >= options_.leaderless_outage_ns;
  };
  if (lacks_leader()) note_contact();  // A leader may have been heard since the last tick.
  const Outage outage = leadership_.judge_outage(lacks_leader());
  board_.outage.store(outage);
  if (outage == Outage::kNone) return;
  barrier_.send_away(outage);
  proposals_.send_away(outage);
}

// A member that was cut off for long may get a snapshot first. It would never learn what became of
// a proposal that the snapshot covers.
void Replica::look_for_leader() {
  if (raft_.leader() == MemberId(0)) return;
  const bool was_long = contact_.note_leader();
  if (was_long && raft_.role() != raft::Role::kLeader) doubt();
}

void Replica::doubt() {
  contact_.begin_doubt();
  barrier_.ask({.deadline_ns = std::numeric_limits<std::int64_t>::max(),
                .done = [this](const Status&) { contact_.end_doubt(); },
                .asked_ns = now_ns_});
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
                 [&](ProposedBatch& batch) { proposals_.add(std::move(batch)); },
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
                 [&](ProposedChange& change) { proposals_.add(std::move(change)); },
                 [&](LookAtRaft& wanted) { wanted.look(raft_.status()); },
                 [&](raft::Receive& received) { receive(std::move(received)); },
                 [&](ReportUnreachable& report) { raft_.feed(report); },
                 [&](ReportGone& report) {
                   contact_.note_gone(report.member);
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
                   read_replicas_.on_snapshot_end(report.member, now());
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
  const raft::ConfState after = raft_.status().conf_state;
  if (after.voters != before.voters) proposals_.refuse_changes_of_voters(after);
}

void Replica::set_hold(SetHold& request) {
  raft_.feed(request.hold);
  PairStatus status{.raft = raft_.status(),
                    .partner = {},
                    .has_pending_change = raft_.has_unapplied_conf_change()};
  status.partner = partner_in(status.raft);
  if (status.partner != MemberId(0)) {
    status.silence = contact_.silence_of(status.partner);
    status.is_gone = contact_.is_gone(status.partner);
    status.is_hold_suspended = request.hold.holds && !status.raft.is_alone &&
                               request.hold.voters_version == status.raft.voters_version;
  }
  request.done(std::move(status));
}

// A question that was sent before a long silence is probably lost.
void Replica::note_heard(MemberId from) {
  const bool was_silent = contact_.hear(from);
  if (was_silent && from == asked_leader_) barrier_.leader_changed();
}

// A follower may forward proposals to a member that no longer leads, or may not. They are held for
// the next leader: raft would drop them, and their clients would wait in vain.
void Replica::receive(raft::Receive received) {
  if (received.message.from == removed_leader_ || is_isolated(board_)) return;
  note_heard(received.message.from);
  if (ignores_partner_ && received.message.from == partner_in(raft_.status())) return;
  auto* const proposal = std::get_if<raft::Proposal>(&received.message.body);
  if (proposal != nullptr && received.message.from == id_)
    return proposals_.take_back(std::move(*proposal), now());
  if (proposal != nullptr && !takes_forwarded(*proposal))
    return proposals_.add_forwarded(std::move(received), now());
  if (contradicts_committed_entry(received.message, raft_)) {
    board_.integrity.report({.kind = Fault::Kind::kDifferentState,
                             .finder = Finder::kLeader,
                             .detail = "the leader has another entry at the committed index " +
                                       std::to_string(raft_.committed().value)});
    if (is_isolated(board_)) return;
  }
  if (!is_too_much(received.message)) raft_.feed(std::move(received));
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
  const bool leads = raft_.role() == raft::Role::kLeader;
  if (leads && is_unsure()) return;
  proposals_.admit_as_leader(leads && raft_.takes_proposals() ? raft_.term() : Term(0));
}

void Replica::feed_proposals() {
  proposals_.drop_late(now());
  if (takes_proposals()) feed_membership_changes();
  admit_as_leader();
  if (!takes_proposals()) return;
  feed_forwarded();
  // A member that takes no entries would never learn the outcome for its clients.
  auto [own, of_clients] = proposals_.take_ready(
      {.term = raft_.term(),
       .clients_wait = board_.disk.declines_entries(),
       .waits_for_disk_space = [this](auto... bytes) { return waits_for_disk_space(bytes...); }});
  const bool has_both = !own.empty() && !of_clients.empty();
  if (!own.empty()) feed(std::move(own), ProposalQueue::Binding::kAnyTerm);
  if (has_both) carry_out_all();
  if (!of_clients.empty()) feed(std::move(of_clients), binding_for_clients());
}

void Replica::feed_forwarded() {
  if (!takes_forwarded_proposals()) return;
  proposals_.offer_forwarded([this](raft::Receive& received) {
    if (!takes_forwarded(std::get<raft::Proposal>(received.message.body))) return false;
    raft_.feed(std::move(received));
    return true;
  });
}

// A leader's own entries are of its term anyway. A sole voter loses none of them.
ProposalQueue::Binding Replica::binding_for_clients() const {
  const bool binds = raft_.role() == raft::Role::kLeader
                         ? !only_voter_
                         : outlets_.transport.link(raft_.leader()).takes_bound_proposals;
  return binds ? ProposalQueue::Binding::kThisTerm : ProposalQueue::Binding::kAnyTerm;
}

// The proposals are one input of raft, so it drops all of them or none. Carry out the output before
// the next call.
void Replica::feed(std::vector<Proposed> proposals, ProposalQueue::Binding binding) {
  CHECK(!is_unsure(), raft_.term());
  raft_.feed(proposals_.make_input(std::move(proposals), raft_.term(), binding));
}

// Feeds one change at a time and carries out its output, so that it is certain which change raft
// has dropped. The leader keeps the others until that change is applied.
void Replica::feed_membership_changes() {
  for (ProposedChange& proposed : proposals_.take_changes()) {
    if (raft_.has_unapplied_conf_change()) {
      proposals_.add(std::move(proposed));
      continue;
    }
    if (raft_.needs_other_voter(proposed.change)) {
      outlets_.inboxes.apply.push(Rejected{{proposed.change.id}, Error{Errc::kUnhealthy}});
      continue;
    }
    carry_out_all();
    raft_.feed(proposals_.make_input(std::move(proposed)));
    carry_out_all();
  }
}

void Replica::carry_out_all() {
  for (raft::Output output = raft_.flush(); !output.empty(); output = raft_.flush()) carry_out(std::move(output));
  proposals_.see_end_of_output();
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
  proposals_.see_output(output, raft_.term());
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
    if (!is_for_repair(*message) && !read_replicas_.may_send_snapshot(message->to, now())) {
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
  const auto late_ns = pace_.sent(to, contact_.now_with_pauses().count());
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
    contact_.note_leader();
    auto question = barrier_.next_question(now_ns_);
    if (!question) return;
    asked_leader_ = raft_.leader();
    return raft_.feed(raft::ReadIndex{*question});
  }
  if (contact_.note_no_leader()) reads_reported_ns_ = now_ns_;
  const bool is_patient = contact_.time_without_leader().count() < options_.leaderless_patience_ns;
  if (barrier_.has_unasked() && now_ns_ - reads_reported_ns_ >= kBetweenReportsNs) {
    reads_reported_ns_ = now_ns_;
    is_patient ? log_slow_read() : log_failed_read();
  }
  if (is_patient) return;
  barrier_.refuse_unasked(now_ns_ - options_.least_read_wait_ns, Error{Errc::kNoLeader});
}

void Replica::begin_transfer(TransferLeader transfer) {
  const raft::TransferLeadership input{transfer.to};
  transfers_.begin(std::move(transfer), raft_.leader(), now());
  raft_.feed(input);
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
      .now = now(),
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
    if (auto* transfer = std::get_if<TransferLeader>(&input)) transfer->done(fail(stopped));
    if (auto* wanted = std::get_if<LookAtRaft>(&input)) wanted->look(raft_.status());
  }
  drained_.clear();
  barrier_.fail_all(stopped);
  transfers_.fail_all(stopped);
}

}  // namespace etcd::node
