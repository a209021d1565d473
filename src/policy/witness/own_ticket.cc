#include "policy/witness/own_ticket.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace etcd::policy {

namespace {

constexpr int kTicketReadInterval = 10;  // In election timeouts.
// Some storages allow only one write a second to a key.
constexpr std::chrono::seconds kMinCounterInterval{1};

// Release 1.4.0 drops the counter when it records a removal in the note. The next counter then has
// to exceed even the writes that may still be in flight, so each removal begins a higher range.
std::uint64_t next_counter(const WitnessNote& note, const ticket::Ticket& won) {
  return std::max({note.counter, won.counter, note.removed_members << 32}) + 1;
}

}  // namespace

OwnTicket::OwnTicket(const RunningMember& member, WitnessStorage& storage,
                     TicketRetirement& retirement)
    : member_(member), storage_(storage), retirement_(retirement) {
  set_ticket(Standing::kNone);
}

void OwnTicket::set_ticket(Standing standing) {
  standing_ = standing;
  is_open_ = standing == Standing::kArmed;
  is_unread_ = has_partner_won_ = is_claim_unchecked_ = false;
  word_ = ticket::draw_name(member_.site.options.witness.random);
}

void OwnTicket::look(std::function<void(const PairView&)> then) {
  const bool holds = standing_ == Standing::kHeld && wants_alone_ && !is_giving_up_ &&
                     member_.jobs.now() >= holds_from_;
  const std::uint64_t removed = member_.node.cluster()->removed.size();
  member_.set_hold({holds, voters_version_},
                   member_.jobs.then([removed, then = std::move(then)](node::PairStatus status) {
                     then({std::move(status), removed});
                   }));
}

bool OwnTicket::set_wants_alone(bool wants_alone) {
  return std::exchange(wants_alone_, wants_alone) != wants_alone && standing_ == Standing::kHeld;
}

bool OwnTicket::has_in_database(LogIndex index) const {
  const node::Board& board = member_.board;
  if (board.applied.load() >= index.value && board.saved_snapshot.load() >= index.value)
    return true;
  member_.want_snapshot(index);
  return false;
}

void OwnTicket::follow_voters(const PairView& view) {
  if (!std::exchange(is_loaded_, true)) {
    load(view);
    is_unread_ = note_.has_value();
    const std::optional<node::Fault> fault = member_.board.integrity.fault();
    if (fault && fault->is_rollback()) standing_ = Standing::kRolledBack;
  }
  if (is_busy_ || standing_ == Standing::kRolledBack) return;
  if (view.raft.voters_version != voters_version_) {
    voters_version_ = view.raft.voters_version;
    if (!PLANTED(witness_outlasts_a_change_of_voters)) end_ticket(view);
  }
  if (ended_ && has_in_database(ended_at_))
    retirement_.on_pair_ended(*std::exchange(ended_, std::nullopt), storage_);
  if (!note_ || view.removed_members <= note_->removed_members) return;
  WitnessNote note = *note_;  // A learner was removed.
  note.removed_members = view.removed_members;
  (void)write(std::move(note));
}

void OwnTicket::load(const PairView& view) {
  const RepairSite& site = member_.site;
  const auto read = read_witness_note(site.files, site.start.data_folder);
  if (!read) site.logger.error("failed to read the witness's note", {base::LogField(read.error())});
  if (!read || !*read) return;
  const WitnessNote& note = **read;
  if (note.location != site.options.witness.location) return;
  note_ = note;
  if (note.cluster != member_.cluster_id || note.member != member_.id ||
      note.partner != view.partner) {
    return end_ticket(view);
  }
  if (note.state == WitnessNote::State::kVoid) return;
  // A change of the voters that was undone later is visible only as a removal.
  if (view.removed_members > note.removed_members) return void_note();
  const bool has_claimed = note.state == WitnessNote::State::kClaimed;
  set_ticket(has_claimed ? Standing::kClaimed : Standing::kCold);
  is_claim_unchecked_ = has_claimed;
  if (!has_claimed && PLANTED(witness_claims_after_a_restart)) set_ticket(Standing::kArmed);
  if (has_claimed && PLANTED(witness_believes_its_note)) set_ticket(Standing::kHeld);
}

// After a snapshot the voters may be the same, and the partner may hold. `etcdutl recover` then
// needs the note. Otherwise the note stays only while a restart could undo the change: a holder
// that has removed its partner would need its ticket again.
void OwnTicket::end_ticket(const PairView& view) {
  set_ticket(Standing::kNone);
  if (!note_) return;
  if (note_->partner == view.partner && note_->member == member_.id &&
      note_->cluster == member_.cluster_id) {
    return void_note();
  }
  ended_ = std::exchange(note_, std::nullopt);
  ended_at_ = view.raft.committed;
}

// This process treats the note as void even if the write fails.
void OwnTicket::void_note() {
  (void)write_state(WitnessNote::State::kVoid);
  note_->state = WitnessNote::State::kVoid;
}

Status OwnTicket::write(WitnessNote note) {
  const RepairSite& site = member_.site;
  TRY(write_witness_note(site.files, site.start.data_folder, note));
  note_ = std::move(note);
  return {};
}

Status OwnTicket::write_state(WitnessNote::State state) {
  WitnessNote note = *note_;
  note.state = state;
  if (state == WitnessNote::State::kClaimed) note.counter = 1;
  return write(std::move(note));
}

void OwnTicket::read_if_due() {
  const bool is_decided = (standing_ == Standing::kNone && !is_unread_) ||
                          standing_ == Standing::kLost || standing_ == Standing::kRolledBack;
  if (is_decided || is_reading_ || member_.jobs.now() < next_read_) return;
  is_reading_ = true;
  storage_.read(note_->name(), [this, word = word_](const Result<ticket::Ticket>& read) {
    is_reading_ = false;
    const int interval = is_unread_ && (!read || is_busy_) ? 1 : kTicketReadInterval;
    next_read_ = member_.jobs.now() + std::min<std::chrono::nanoseconds>(
                                          interval * member_.election_timeout, kMaxCounterInterval);
    if (!read || is_busy_) return;
    if (word == word_) return learn(*read);
    if (PLANTED(witness_takes_an_old_reply) && note_ && read->is_won_by(member_.id))
      standing_ = Standing::kHeld;
  });
}

// A missing ticket changes no standing: a holder continues if the bucket is emptied.
void OwnTicket::learn(const ticket::Ticket& ticket) {
  if (standing_ == Standing::kRolledBack) return;
  is_open_ = ticket.is_open();
  is_unread_ = false;
  if (ticket.is_open()) is_claim_unchecked_ = false;
  if (ticket.state != ticket::Ticket::State::kWon || !note_) return;
  const bool lacks_claim = standing_ == Standing::kCold || standing_ == Standing::kArmed;
  const bool lacks_win = lacks_claim && ticket.winning_member() == member_.id &&
                         !PLANTED(witness_holds_without_a_claim);
  if (lacks_win || note_->is_behind(ticket)) return fence();
  if (ticket.winner != member_.id) {
    standing_ = Standing::kLost;
    has_partner_won_ = ticket.winning_member() == note_->partner;
    // After a recovery, the claim shows that this member may have writes that no other has.
    if (ticket.winner != ticket::kRecovery) (void)write_state(WitnessNote::State::kVoid);
  } else if (standing_ == Standing::kClaimed || PLANTED(witness_holds_without_a_claim)) {
    begin_holding();
  }
  is_claim_unchecked_ = false;
  if (standing_ == Standing::kHeld) advance_counter(ticket);
}

// A member that has just won has just written the ticket. A holder that has restarted advances the
// counter before it commits alone, so that no image from before this start can hold. It waits only
// briefly for a storage that hangs.
void OwnTicket::begin_holding() {
  if (std::exchange(standing_, Standing::kHeld) == Standing::kHeld) return;
  if (is_claim_unchecked_) {
    holds_from_ = member_.jobs.now() + member_.election_timeout;
  } else {
    next_advance_ = member_.jobs.now() + kMinCounterInterval;
  }
}

// The note is durable first. So no crash, and no write with an unknown outcome, can leave the
// ticket ahead of a sound holder. A storage that ignores conditions could bring a removed ticket
// back.
void OwnTicket::advance_counter(const ticket::Ticket& won) {
  if (storage_.is_unfit() || member_.jobs.now() < next_advance_) return;
  next_advance_ = member_.jobs.now() + kMinCounterInterval;
  WitnessNote note = *note_;
  note.counter = next_counter(note, won);
  if (const Status noted = write(std::move(note)); !noted) return finish_advance(noted);
  storage_.advance(note_->name(), won, note_->counter,
                   [this](const Status& advanced) { finish_advance(advanced); });
}

void OwnTicket::finish_advance(const Status& advanced) {
  holds_from_ = {};
  if (std::exchange(has_advance_failed_, !advanced) || advanced) return;
  member_.site.logger.warn(
      "failed to advance the counter of the witness's ticket; this member keeps serving, but an "
      "image of its disk from this time may go undetected",
      {base::LogField(advanced.error())});
}

void OwnTicket::fence() {
  standing_ = Standing::kRolledBack;
  member_.site.logger.error(
      "this member has won the witness's ticket, but its data directory is older; "
      "the writes that it made alone are lost");
  member_.node.integrity().report(
      {.kind = node::Fault::Kind::kDifferentState,
       .finder = node::Finder::kWitness,
       .detail =
           "the data directory was rolled back to a time before this member continued alone"});
}

// A barrier beyond the own log is not committed, or belongs to data that a person has replaced.
TicketReport OwnTicket::report() const {
  const LogIndex committed(member_.board.committed.load());
  if (!note_) return {.committed = committed};
  const bool is_unarmed = standing_ == Standing::kCold || standing_ == Standing::kRolledBack;
  return {.ticket = note_->ticket,
          .barrier = note_->barrier <= committed ? note_->barrier : LogIndex(),
          .committed = committed,
          .is_cold = is_unarmed && note_->state == WitnessNote::State::kPaired,
          .has_lost = has_partner_won_,
          .counter = is_claim_unchecked_ ? note_->counter : 0};
}

void OwnTicket::claim(Done done) {
  if (!may_claim() && standing_ != Standing::kCold) return done({});
  is_busy_ = true;
  storage_.read(note_->name(), [this, done = std::move(done)](const Result<ticket::Ticket>& read) {
    is_busy_ = false;
    if (!read) return done(fail(read.error()));
    learn(*read);
    read->is_open() && may_claim() ? swap(*read, done) : done({});
  });
}

// The note comes first, so that a ticket which names a member without a claim shows a rollback.
void OwnTicket::swap(const ticket::Ticket& open, Done done) {
  if (standing_ == Standing::kArmed) {
    const Status noted = write_state(WitnessNote::State::kClaimed);
    if (!noted) return done(noted);
    standing_ = Standing::kClaimed;
  }
  is_busy_ = true;
  storage_.try_to_win(note_->name(), open.version,
                      [this, done = std::move(done)](const Result<ticket::Attempt>& attempt) {
                        is_busy_ = false;
                        if (!attempt) return done(fail(attempt.error()));
                        learn(attempt->ticket);
                        done({});
                      });
}

// The present ticket is removed before the note forgets it. Otherwise a disk that is rolled back
// to its claim would hold again.
void OwnTicket::change(const Change& change, Done done) {
  is_busy_ = true;
  is_giving_up_ = true;
  const Done finish = [this, done = std::move(done)](const Status& changed) {
    is_busy_ = is_giving_up_ = false;
    done(changed);
  };
  look([this, change, finish](const PairView& view) {
    const bool is_in_term = view.raft.term == change.term || PLANTED(witness_ignores_the_term);
    if (standing_ == Standing::kRolledBack) return finish(fail(Errc::kCanceled));
    if (!is_in_term || view.raft.voters_version != voters_version_ ||
        view.partner != change.next.members[1]) {
      return finish(fail(Errc::kCanceled, "the term or the voters have changed"));
    }
    if (!change.removes_present || !note_ || PLANTED(witness_keeps_the_old_ticket))
      return finish_change(change, view, finish);
    storage_.remove(note_->name(), [this, change, view, finish](const Status& removed) {
      is_open_ = false;
      removed ? finish_change(change, view, finish) : finish(removed);
    });
  });
}

void OwnTicket::finish_change(const Change& change, const PairView& view, const Done& done) {
  const bool was_holder = standing_ == Standing::kHeld;
  const Status written =
      write({.location = member_.site.options.witness.location,
             .cluster = member_.cluster_id,
             .member = member_.id,
             .partner = view.partner,
             .removed_members = view.removed_members,
             .ticket = change.next.text,
             .state = change.takes_next ? WitnessNote::State::kPaired : WitnessNote::State::kVoid,
             .barrier = change.barrier.value_or(view.raft.last.next())});
  if (written) set_ticket(change.takes_next ? Standing::kArmed : Standing::kNone);
  const bool leads = view.raft.role == raft::Role::kLeader;
  if (was_holder && leads && PLANTED(witness_leader_keeps_holding)) standing_ = Standing::kHeld;
  if (was_holder && !leads && PLANTED(witness_follower_keeps_holding)) standing_ = Standing::kHeld;
  done(written);
}

Status OwnTicket::take_offered() {
  TRY(write_state(WitnessNote::State::kPaired));
  set_ticket(Standing::kArmed);
  return {};
}

}  // namespace etcd::policy
