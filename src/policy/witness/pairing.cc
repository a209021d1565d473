#include "policy/witness/pairing.h"

#include <utility>

#include "apply/request.h"
#include "base/plant.h"

namespace etcd::policy {

namespace {

// Both are in election timeouts.
constexpr int kAttemptTimeout = 60;
constexpr int kPauseIfNotShared = 10;
constexpr std::size_t kMaxGarbageTickets = 8;

// The tickets are removed all at once, and the storage fails the calls beyond its limit.
static_assert(kMaxGarbageTickets < WitnessStorage::kMaxCalls);

void add_garbage_ticket(std::vector<ticket::Name>& garbage, const ticket::Name& name) {
  std::erase_if(garbage, [&](const ticket::Name& known) { return known.text == name.text; });
  if (garbage.size() == kMaxGarbageTickets) garbage.erase(garbage.begin());
  garbage.push_back(name);
}

}  // namespace

Pairing::Pairing(const RunningMember& member, WitnessStorage& storage, OwnTicket& own,
                 Admission& admission, std::function<void()> wake)
    : member_(member),
      storage_(storage),
      own_(own),
      admission_(admission),
      wake_(std::move(wake)) {}

bool Pairing::is_paired() const {
  const std::optional<WitnessReply>& partner = partner_.reply();
  return own_.standing() == OwnTicket::Standing::kArmed && own_.is_open() && partner &&
         partner->armed_ticket == own_.note()->ticket && partner->is_ticket_open;
}

void Pairing::step(const PairView& view, bool may_begin) {
  view_ = view;
  may_begin_ = may_begin;
  if (is_waiting_ || own_.is_busy()) return;
  if (attempt_) return offer();
  const bool is_urgent = may_begin && !is_paired() && failure_.empty() && storage_.is_ready() &&
                         !partner_.lacks_witness();
  const std::chrono::nanoseconds interval = member_.election_timeout / (is_urgent ? 20 : 1);
  if (view.partner != MemberId(0) && member_.jobs.now() - asked_at_ >= interval)
    ask_partner(view.partner);
}

void Pairing::ask_partner(MemberId partner) {
  is_waiting_ = true;
  asked_at_ = member_.jobs.now();
  const WitnessRequest question{.to = partner, .report = own_.report()};
  partner_.ask(question, [this, partner](const Result<WitnessReply>& reply) {
    is_waiting_ = false;
    admission_.hear_answer(partner_);
    const bool can_lead_it = view_.raft.role == raft::Role::kLeader && view_.partner == partner &&
                             !view_.has_pending_change && may_begin_ && !own_.is_busy();
    const bool is_ready = reply && reply->is_storage_ready && storage_.is_ready() && may_pair();
    if (can_lead_it && is_ready && !is_paired() && member_.jobs.now() >= next_attempt_)
      begin(*reply);
  });
}

std::function<void(const Status&)> Pairing::then(Step next) {
  return [this, next](const Status& outcome) {
    if (!outcome) return end(outcome);
    if (!is_attempt_current()) return end(fail(Errc::kCanceled));
    (this->*next)();
  };
}

bool Pairing::is_attempt_current() const {
  const bool has_same_ticket = attempt_->own_word.empty() || attempt_->own_word == own_.word();
  return view_.raft.role == raft::Role::kLeader && view_.raft.term == attempt_->term &&
         view_.partner == attempt_->partner && has_same_ticket && !own_.is_busy() &&
         !view_.raft.is_alone && member_.jobs.now() < attempt_->deadline;
}

// The races take seconds, so a pair that has passed them does not repeat them after a restart.
void Pairing::begin(const WitnessReply& partner) {
  is_waiting_ = true;
  attempt_ = {.term = view_.raft.term,
              .partner = view_.partner,
              .partners_word = partner.word,
              .deadline = member_.jobs.now() + kAttemptTimeout * member_.election_timeout};
  const bool has_raced = raced_with_ == view_.partner || (own_.note() && partner.has_note);
  if (has_raced && is_storage_shared_) return settle();
  races_.run(view_.partner, [this](const Status& passed) {
    if (passed) raced_with_ = attempt_->partner;
    if (passed || passed.error().code == Errc::kNotExist) is_storage_shared_ = passed.has_value();
    then (&Pairing::settle)(passed);
  });
}

// A leader that has won the present ticket can take the next one at once. So it can continue alone
// at every moment of the pairing.
void Pairing::settle() {
  if (PLANTED(witness_pairs_without_settling)) return create_ticket();
  own_.claim(then(&Pairing::create_ticket));
}

void Pairing::create_ticket() {
  attempt_->name = storage_.draw_name(attempt_->partner);
  add_garbage_ticket(garbage_, attempt_->name);
  storage_.call<void>([name = attempt_->name](ticket::Store& store) { return store.create(name); },
                      then(&Pairing::give_up_ticket));
}

void Pairing::give_up_ticket() {
  const bool holds = own_.standing() == OwnTicket::Standing::kHeld;
  const bool takes_next =
      (holds && !PLANTED(witness_does_not_inherit)) || PLANTED(witness_takes_the_ticket_early);
  if (!holds && own_.note()) add_garbage_ticket(garbage_, own_.note()->name());
  own_.change({attempt_->name, attempt_->term, holds, takes_next}, [this](const Status& changed) {
    attempt_->own_word = own_.word();
    then (&Pairing::append_barrier)(changed);
  });
}

// The barrier is a request for the alarms, which changes nothing. It follows all entries that this
// member has committed alone, and needs both members to commit.
void Pairing::append_barrier() {
  const auto applied = member_.jobs.then([this](const Status& outcome) {
    if (!outcome) return end(outcome);
    attempt_->barrier = LogIndex(member_.board.applied.load());
    if (PLANTED(witness_takes_an_old_barrier))
      attempt_->barrier = LogIndex(member_.board.saved_snapshot.load());
    is_waiting_ = false;
    wake_();
  });
  const auto proposer = member_.node.make_proposer();
  const std::string request =
      apply::encode_alarm({apply::AlarmAction::kGet, MemberId(), cluster::AlarmType::kNone});
  proposer->propose({.kind = node::RequestKind::kAlarm,
                     .request = base::SharedBytes(request),
                     .done =
                         [applied](const Result<base::Rope>& response) {
                           applied(response ? Status() : Status(fail(response.error())));
                         },
                     .leader_term = attempt_->term});
  proposer->submit();
}

// The offer is repeated until the partner's database has the barrier, too.
void Pairing::offer() {
  if (!is_attempt_current()) return end(fail(Errc::kCanceled));
  if (!PLANTED(witness_leader_does_not_flush) && !own_.has_in_database(attempt_->barrier)) return;
  is_waiting_ = true;
  partner_.ask({.to = attempt_->partner,
                .offer = attempt_->name.text,
                .term = attempt_->term,
                .barrier = attempt_->barrier,
                .word = attempt_->partners_word},
               [this](const Result<WitnessReply>& answer) {
                 is_waiting_ = false;
                 if (answer) take_answer(*answer);
               });
}

// The answer counts also if this member has lost the lead since its offer.
void Pairing::take_answer(const WitnessReply& answer) {
  if (answer.armed_ticket == attempt_->name.text) {
    if (attempt_->own_word != own_.word() || own_.is_busy()) return end(fail(Errc::kCanceled));
    const bool has_inherited = own_.standing() != OwnTicket::Standing::kNone;
    return end(has_inherited ? Status() : own_.take_offered());
  }
  if (answer.is_missing) {
    is_storage_shared_ = false;
    return end(fail(Errc::kNotExist, "the other member does not find the new ticket"));
  }
  if (answer.word != attempt_->partners_word) end(fail(Errc::kCanceled));
}

void Pairing::end(const Status& outcome) {
  const Attempt attempt = *std::exchange(attempt_, std::nullopt);
  is_waiting_ = false;
  wake_();
  if (!outcome && outcome.error().code == Errc::kCanceled) return;
  failure_ = outcome ? "" : describe(outcome.error());
  if (!outcome) {
    const int pause = is_storage_shared_ ? 1 : kPauseIfNotShared;
    next_attempt_ = member_.jobs.now() + pause * member_.election_timeout;
    return;
  }
  for (const ticket::Name& name : std::exchange(garbage_, {})) {
    if (name.text != attempt.name.text) storage_.remove(name);
  }
}

// A pairing deletes the ticket that could prove a rollback.
bool Pairing::may_pair() const {
  return admission_.is_admitted() && !own_.is_unread() &&
         own_.standing() != OwnTicket::Standing::kRolledBack;
}

WitnessReply Pairing::describe_self() const {
  const bool is_armed = own_.standing() == OwnTicket::Standing::kArmed;
  return {.word = own_.word(),
          .armed_ticket = is_armed ? own_.note()->ticket : "",
          .is_ticket_open = own_.is_open(),
          .has_note = own_.note().has_value(),
          .is_storage_ready = storage_.is_ready() && may_pair(),
          .is_storage_unfit = storage_.is_unfit(),
          .has_storage_error = storage_.error().has_value(),
          .report = own_.report()};
}

void Pairing::serve(const WitnessRequest& request,
                    std::function<void(const WitnessReply&)> respond) {
  if (request.report) admission_.hear_question(*request.report);
  if (!request.offer.empty()) return accept(request, respond);
  const bool is_own = own_.note() && own_.note()->ticket == request.race;
  if (request.race.empty() || is_own) return respond(describe_self());
  storage_.try_to_win({request.race, {member_.id, request.from}}, request.version,
                      [this, respond = std::move(respond)](const Result<ticket::Attempt>& attempt) {
                        WitnessReply reply = describe_self();
                        if (!attempt) reply.error = describe(attempt.error());
                        if (!attempt) return respond(reply);
                        reply.is_missing = attempt->ticket.state == ticket::Ticket::State::kMissing;
                        reply.is_accepted = attempt->is_accepted;
                        reply.winner = attempt->ticket.winner;
                        is_storage_shared_ = !reply.is_missing;
                        respond(reply);
                      });
}

bool Pairing::may_accept(const WitnessRequest& offer) const {
  const bool has_word = offer.word == own_.word() || PLANTED(witness_ignores_the_word);
  const bool is_new = !own_.note() || own_.note()->ticket != offer.offer;
  const bool is_in_term = offer.term == view_.raft.term || PLANTED(witness_ignores_the_term);
  if (!has_word || !is_new || !is_in_term || own_.is_busy() || storage_.is_unfit()) return false;
  if (PLANTED(witness_has_no_barrier)) return true;
  if (PLANTED(witness_follower_does_not_flush))
    return std::min(view_.raft.applied, view_.raft.durable) >= offer.barrier;
  return own_.has_in_database(offer.barrier);
}

void Pairing::accept(const WitnessRequest& offer,
                     const std::function<void(const WitnessReply&)>& respond) {
  if (!may_accept(offer)) return respond(describe_self());
  const ticket::Name name{offer.offer, {member_.id, offer.from}};
  storage_.read(name, [=, this](const Result<ticket::Ticket>& read) {
    if (!read || !read->is_open() || !may_accept(offer)) {
      WitnessReply reply = describe_self();
      reply.is_missing = read && read->state == ticket::Ticket::State::kMissing;
      return respond(reply);
    }
    const OwnTicket::Change change{name, offer.term, true, true, offer.barrier};
    own_.change(change, [this, respond](const Status& changed) {
      WitnessReply reply = describe_self();
      respond(reply);
      if (!changed) return;
      failure_.clear();
      is_storage_shared_ = true;
      partner_.assume(std::move(reply));  // The leader takes the same ticket.
      wake_();
    });
  });
}

}  // namespace etcd::policy
