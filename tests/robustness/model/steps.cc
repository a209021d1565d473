// The list of all steps, their check, and the accidents.
#include "steps.h"

#include <cstring>

namespace etcd::model {

void Steps::find(const State& from, const Options& options, std::vector<Successor>& successors) {
  for (int id = 0; id < options.members; ++id) {
    Steps steps(from, id, options, successors);
    steps.pass_check();
    steps.claim();
    steps.advance_counter();
    steps.deliver_counters();
    if (from.members[id].is_checking) continue;
    steps.campaign();
    steps.vote();
    steps.change_role();
    steps.receive_entries();
    steps.append_and_commit();
    steps.apply_change();
    steps.propose_change();
    steps.begin_pairing();
    steps.continue_pairing();
    steps.accept_offers();
    steps.restart();
    steps.roll_back();
  }
  Steps(from, 0, options, successors).disturb_storage();
}

void Steps::finish(const Step& step, int excused) {
  normalize(next_, options_);
  if (violation_ == nullptr) violation_ = find_violation(next_, options_);
  if (violation_ == nullptr && loses_failover(excused)) violation_ = "failover is lost";
  if (violation_ != nullptr || std::memcmp(&next_, &from_, sizeof(State)) != 0)
    successors_.push_back({next_, step, violation_});
}

// Without accidents, a member that could continue alone before a step still can after it. Only two
// bugs are judged by this; the others have to break safety.
bool Steps::loses_failover(int excused) const {
  if (options_.taken) return false;
  if (options_.emptied || options_.rollback || options_.bucket_rollback || options_.changes > 0)
    return false;
  if (!options_.has(Bug::kNone) && !options_.has(Bug::kPairsWithoutSettling) &&
      !options_.has(Bug::kDoesNotInherit)) {
    return false;
  }
  for (int id = 0; id < options_.members; ++id) {
    if (!(excused & bit(id)) && can_win(from_, id) && !can_win(next_, id)) return true;
  }
  return false;
}

void Steps::restart() {
  const int excused = me_.has_claimed ? 0 : bit(id_);
  const auto change = [&](Member&) { crash(next_, id_, options_); };
  step("@ crashes and starts", 0, change, excused);
  if (!options_.old_release || !me_.has_claimed) return;
  step("@ runs an old release, which drops the counter, and starts", 0, [&](Member& me) {
    me.lacks_counter = true;
    change(me);
  });
}

void Steps::roll_back() {
  if (!options_.rollback || from_.has_rolled_back) return;
  roll_back_to(0, false, 0);
  for (int number = 1; number < kTickets; ++number) {
    const Ticket& ticket = from_.tickets[number];
    if (ticket.was_noted & bit(id_)) roll_back_to(number, false, 0);
    const bool is_in_force =
        me_.ticket == number || (ticket.object == kOpen && !options_.has(Bug::kKeepsTheOldTicket));
    if ((ticket.was_claimed & bit(id_)) && (!is_in_force || options_.holder_rollback))
      roll_back_to(number, true, me_.ticket == number ? me_.counter : options_.counts);
  }
  const Ticket& present = from_.tickets[me_.ticket];
  if (!present.was_won_by(id_)) return;
  // The image is older than a counter that has reached the ticket.
  for (int counter = 1; counter < present.counter; ++counter)
    roll_back_to(me_.ticket, true, counter);
}

// Whether an image with this ticket and so many entries predates a win that can still be found.
// That excludes an image from the middle of a pairing, and a partner that has failed there.
bool Steps::leaves_proof(int ticket, int size) const {
  const Ticket& won = from_.tickets[me_.ticket];
  if (!options_.checks || !won.was_won_by(id_)) return false;
  return ticket == me_.ticket ||
         (from_.members[1 - id_].ticket == me_.ticket && size < won.barrier);
}

// Term and vote survive a rollback, since raft itself is unsafe otherwise.
// The writes of counters that the image already has are no longer in flight.
void Steps::roll_back_to(int ticket, bool has_claimed, int counter) {
  const bool is_only_copy =
      from_.members[1 - id_].durable_prefix(from_.committed) < from_.committed.size;
  for (int size = 0; size <= me_.durable; ++size) {
    if (is_only_copy && !leaves_proof(ticket, size)) continue;
    step("@'s disk is rolled back to # entries", size, [&](Member& me) {
      me.durable = size;
      me.ticket = ticket;
      me.has_claimed = has_claimed;
      me.counter = counter;
      me.lacks_counter = false;
      if (ticket == me_.ticket) next_.tickets[ticket].counters_sent[id_] &= ~(bit(counter + 1) - 1);
      me.is_checking = options_.checks && !options_.has(Bug::kVotesBeforeItsCheck);
      next_.has_rolled_back = true;
      next_.has_lost_a_win = is_only_copy;
      if (options_.has(Bug::kBelievesItsNote))
        next_.believers = from_.tickets[ticket].replies & bit(id_);
      crash(next_, id_, options_);
    });
  }
}

void Steps::disturb_storage() {
  for (int number = 1; number < kTickets; ++number) {
    const bool is_missing = from_.tickets[number].object == kMissing;
    Object& object = next_.tickets[number].object;
    if (options_.emptied && !is_missing)
      step("ticket # vanishes", number, [&](Member&) { object = kMissing; });
    if (options_.taken && !is_missing && from_.tickets[number].object != kTaken) {
      step("ticket # is taken", number, [&](Member&) {
        if (options_.has(Bug::kTakingErasesTheCounter)) next_.tickets[number].counter = 0;
        if (!options_.has(Bug::kTakingErasesTheWinner)) next_.tickets[number].former = object;
        object = kTaken;
      });
    }
    if (options_.bucket_rollback || (options_.has(Bug::kRepeatsACreation) && is_missing))
      step("ticket # is open again", number, [&](Member&) { object = kOpen; });
  }
}

}  // namespace etcd::model
