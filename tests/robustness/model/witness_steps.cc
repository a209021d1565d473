// The steps of the witness, as in src/policy/witness: claiming a ticket, counting, and pairing.
#include <algorithm>
#include <bit>
#include <cstring>

#include "steps.h"

namespace etcd::model {

namespace {

// Returns 0 if all numbers are in use.
int find_unused_ticket(const State& state) {
  const Ticket none = {};
  for (int number = 1; number < kTickets; ++number) {
    const auto uses = [&](const Member& one) {
      return one.ticket == number || one.pairing == number;
    };
    const bool is_blank = std::memcmp(&state.tickets[number], &none, sizeof(Ticket)) == 0;
    if (is_blank && std::ranges::none_of(state.members, uses)) return number;
  }
  return 0;
}

bool accepts_swap(Object object, const Options& options) {
  if (object == kOpen) return true;
  return options.has(object == kMissing ? Bug::kSwapsAMissingTicket : Bug::kSwapsWithoutACondition);
}

}  // namespace

// A member that never passes is fenced.
void Steps::pass_check() {
  if (me_.is_checking && (me_.holds || options_.unread || !lacks_its_win(from_, id_, options_)))
    step("@ passes the check of its start", 0, [](Member& me) { me.is_checking = false; });
}

// The read before the swap may be stale, so the model does without it.
void Steps::claim() {
  if (me_.is_armed && !me_.has_claimed) {
    step("@ notes its claim and sends the swap of ticket #", me_.ticket, [&](Member& me) {
      me.has_claimed = true;
      me.counter = std::min(1, options_.counts);
      next_.tickets[me.ticket].swaps |= bit(id_);
    });
  }
  for (int number = 1; number < kTickets; ++number) {
    const Ticket& ticket = from_.tickets[number];
    if ((ticket.swaps & bit(id_)) && accepts_swap(ticket.object, options_)) {
      const auto swap = [&](Member&) { next_.tickets[number].object = won_by(id_); };
      step("@'s swap of ticket # succeeds", number, swap, ~bit(id_));
    }
    const bool believes_note =
        (from_.believers & bit(id_)) && me_.has_claimed && ticket.object == kMissing;
    const bool is_relevant = me_.ticket == number || options_.has(Bug::kTakesAnOldReply);
    if (((ticket.replies & bit(id_)) || believes_note) && is_relevant && !me_.holds)
      step("@ learns that it has won ticket #", number, [](Member& me) { me.holds = true; });
  }
  if (options_.recover && me_.ticket != 0 && !me_.is_armed)
    step("@ is recovered", 0, [](Member& me) { me.is_armed = true; });
}

// The note is durable before the write is sent. A crash in between, and a write that fails, are the
// same as a write that never arrives.
void Steps::advance_counter() {
  const bool reuses = me_.lacks_counter && options_.has(Bug::kReusesACounter);
  const int next = 1 + (reuses ? from_.tickets[me_.ticket].counter : me_.counter);
  if (!me_.holds || next > options_.counts) return;
  const auto send = [&](Member&) { next_.tickets[me_.ticket].counters_sent[id_] |= bit(next); };
  if (options_.has(Bug::kCountsInTheTicketFirst)) step("@ sends the counter #", next, send);
  step("@ notes and sends the counter #", next, [&](Member& me) {
    me.counter = next;
    me.lacks_counter = false;
    send(me);
  });
}

// The condition of the write covers only the winner, so a late write can lower the counter.
void Steps::deliver_counters() {
  for (int number = 1; number < kTickets; ++number) {
    const Ticket& ticket = from_.tickets[number];
    if (ticket.object != won_by(id_) && !options_.has(Bug::kCountsWithoutACondition)) continue;
    for (int counter = 1; counter <= options_.counts; ++counter) {
      if (!(ticket.counters_sent[id_] & bit(counter))) continue;
      step("@'s counter # reaches its ticket", counter, [&](Member&) {
        next_.tickets[number].object = won_by(id_);
        next_.tickets[number].counter = counter;
      });
    }
  }
}

// The leader first wins the old ticket if it can. It then creates a new one, gives up the old one,
// and appends the barrier.
void Steps::begin_pairing() {
  const unsigned others = voters() ^ bit(id_);
  if (!me_.leads() || !(voters() & bit(id_)) || std::popcount(others) != 1) return;
  if (me_.pending_change() > 0 || me_.log.size == options_.log) return;
  if (from_.members[std::countr_zero(others)].is_checking) return;
  if (can_win(from_, id_) && !me_.holds && !options_.has(Bug::kPairsWithoutSettling)) return;
  const int number = find_unused_ticket(from_);
  if (number == 0) return;
  step("@ gives up its ticket and begins to pair with ticket #", number, [&](Member& me) {
    if (me_.holds && !options_.has(Bug::kKeepsTheOldTicket))
      next_.tickets[me.ticket].object = kMissing;
    const bool takes_it = (me_.holds && !options_.has(Bug::kDoesNotInherit)) ||
                          options_.has(Bug::kTakesTheTicketEarly);
    take_ticket(next_, id_, takes_it ? number : 0, options_);
    if (options_.has(Bug::kLeaderKeepsHolding)) me.holds = me_.holds;
    if (options_.has(Bug::kKeepsReadingAlone)) me.reads_alone = me_.holds;
    if (!options_.has(Bug::kTakesAnOldBarrier)) me.log.append(me.term);
    me.pairing = number;
    next_.tickets[number].object = kOpen;
    if (options_.checks) next_.tickets[number].barrier = me.log.size;
    next_.tickets[number].offer = {.is_live = true,
                                   .to = static_cast<Byte>(std::countr_zero(others)),
                                   .term = me.term,
                                   .barrier = me.log.size,
                                   .is_sent = false};
  });
}

void Steps::continue_pairing() {
  const Ticket& ticket = from_.tickets[me_.pairing];
  const Offer& offer = ticket.offer;
  const bool has_barrier =
      std::min(me_.commit, me_.durable) >= offer.barrier || options_.has(Bug::kHasNoBarrier);
  if (offer.is_live && !offer.is_sent && me_.leads() && me_.term == offer.term && has_barrier) {
    step("@ offers ticket #", me_.pairing, [&](Member& me) {
      if (!options_.has(Bug::kLeaderDoesNotFlush)) me.flushed = me.applied;
      next_.tickets[me.pairing].offer.is_sent = true;
    });
  }
  if (ticket.is_answered && me_.ticket != me_.pairing) {
    step("@ has the answer for ticket #", me_.pairing,
         [&](Member&) { take_ticket(next_, id_, me_.pairing, options_); });
  }
}

bool Steps::may_accept(const Offer& offer) const {
  if (!offer.is_sent || offer.to != id_ || std::popcount<unsigned>(voters()) != 2) return false;
  if (me_.term != offer.term && !options_.has(Bug::kIgnoresTheTerm)) return false;
  if (options_.has(Bug::kHasNoBarrier)) return true;
  const int pending = me_.pending_change();
  return me_.durable_prefix(from_.committed) >= offer.barrier &&
         (pending == 0 || pending > offer.barrier);
}

void Steps::accept_offers() {
  for (int number = 1; number < kTickets; ++number) {
    if (me_.ticket == number || !may_accept(from_.tickets[number].offer)) continue;
    step("@ accepts ticket #", number, [&](Member& me) {
      if (!options_.has(Bug::kFollowerDoesNotFlush)) me.flushed = me.applied;
      if (!options_.has(Bug::kKeepsTheOldTicket)) next_.tickets[me.ticket].object = kMissing;
      take_ticket(next_, id_, number, options_);
      if (options_.has(Bug::kFollowerKeepsHolding)) me.holds = me_.holds;
      next_.tickets[number].is_answered = true;
    });
  }
}

}  // namespace etcd::model
