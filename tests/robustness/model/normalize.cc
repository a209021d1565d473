// Keeps the number of states small. A message that may arrive at any later time is the same as one
// that is sent at once, and a fact that no step can read is the same as none.
#include <algorithm>

#include "state.h"

namespace etcd::model {

namespace {

// Whether a ticket that is not open stays as it is, or vanishes.
bool is_outcome_final(const Options& options) {
  return !options.has(Bug::kSwapsWithoutACondition) && !options.has(Bug::kSwapsAMissingTicket) &&
         !options.has(Bug::kRepeatsACreation) && !options.bucket_rollback;
}

void forget_lost_claim(State& state, int id, const Options& options) {
  Member& member = state.members[id];
  if (member.has_claimed) member.is_armed = true;
  if (member.has_claimed && state.tickets[member.ticket].was_won_by(id)) return;
  const bool has_lost = !can_win(state, id) && !(state.tickets[member.ticket].replies & bit(id));
  if (has_lost && is_outcome_final(options) && !options.has(Bug::kBelievesItsNote))
    member.is_armed = member.has_claimed = false;
  if (member.has_claimed) return;
  member.counter = 0;
  member.lacks_counter = false;
}

void forget_ended_pairing(State& state, int id) {
  Member& member = state.members[id];
  const Ticket& next = state.tickets[member.pairing];
  const bool may_offer = next.offer.is_live && !next.offer.is_sent && member.leads();
  const bool may_get_answer = next.offer.is_sent || next.is_answered;
  if (!may_offer && (member.ticket == member.pairing || !may_get_answer)) member.pairing = 0;
}

void forget_unwanted_vote(State& state, int id, const Options& options) {
  Member& member = state.members[id];
  const auto may_ask = [&](const Member& other) {
    return other.term < member.term ||
           (other.term == member.term && other.role == Role::kCandidate);
  };
  if (std::none_of(state.members.begin(), state.members.begin() + options.members, may_ask))
    member.has_voted = true;
}

// A leader sends its entries before its own sync.
void send_entries_and_acknowledgements(State& state, int id, const Options& options) {
  Member& leader = state.members[id];
  state.sent[leader.term].log = leader.log;
  for (int to = 0; to < options.members; ++to) {
    if (to == id || (removed_by(leader, options) & bit(to))) continue;
    state.sent[leader.term].reach[to] = leader.log.size;
    const int match = state.members[to].durable_prefix(leader.log);
    if (state.members[to].term == leader.term && match > leader.match[to] &&
        term_of(leader.log.at(match)) == leader.term) {
      leader.match[to] = match;
    }
    if (leader.match[to] <= leader.commit) leader.match[to] = 0;
  }
}

void forget_delivered_entries(State& state, int term, const Options& options) {
  Sent& sent = state.sent[term];
  for (int to = 0; to < options.members; ++to) {
    const Member& member = state.members[to];
    const bool has_all = member.durable_prefix(sent.log) >= sent.reach[to];
    if (member.term > term || (has_all && member.term == term && !options.rollback))
      sent.reach[to] = 0;
  }
  sent.log.truncate(std::ranges::max(sent.reach));
}

// A member may read its ticket at any time, and a backup may copy its note.
void record_replies_and_notes(State& state, int number, const Options& options) {
  Ticket& ticket = state.tickets[number];
  for (int id = 0; id < options.members; ++id) {
    const Member& member = state.members[id];
    if (member.ticket != number) continue;
    if (options.rollback) (member.has_claimed ? ticket.was_claimed : ticket.was_noted) |= bit(id);
    const bool asks = member.has_claimed || options.has(Bug::kHoldsWithoutAClaim);
    if (asks && ticket.object == won_by(id) && !is_behind_its_ticket(state, id, options))
      ticket.replies |= bit(id);
  }
  if (state.has_rolled_back) ticket.was_noted = ticket.was_claimed = 0;
}

void forget_unused_ticket(State& state, int number, const Options& options) {
  Ticket& ticket = state.tickets[number];
  const auto is_in = [&](Byte Member::*field) {
    return std::ranges::find(state.members, number, field) != state.members.end();
  };
  const bool is_pairing = is_in(&Member::pairing);
  if (is_outcome_final(options) && ticket.object != kOpen) ticket.swaps = 0;
  if (ticket.object != kTaken) ticket.former = kMissing;
  if (ticket.object == kMissing) ticket.counter = 0;
  if (ticket.object < kWonByFirstMember && !options.has(Bug::kCountsWithoutACondition))
    ticket.counters_sent = {};
  if (!is_pairing) ticket.is_answered = false;
  if (!is_pairing && !ticket.offer.is_sent) ticket.offer = {};
  if (!options.has(Bug::kIgnoresTheTerm) && state.members[ticket.offer.to].term > ticket.offer.term)
    ticket.offer = {};
  const bool may_return = ticket.was_noted || ticket.was_claimed ||
                          (ticket.replies && options.has(Bug::kTakesAnOldReply));
  if (!is_in(&Member::ticket) && !is_pairing && !ticket.offer.is_live && !may_return) ticket = {};
}

// The names of tickets are random, so states that differ only in them are one state.
void renumber_tickets(State& state) {
  std::array<Byte, kTickets> new_numbers = {};
  Byte used = 0;
  const auto renumber = [&](int number) {
    if (number != 0 && new_numbers[number] == 0) new_numbers[number] = ++used;
    return new_numbers[number];
  };
  for (Member& member : state.members) {
    member.ticket = renumber(member.ticket);
    member.pairing = renumber(member.pairing);
  }
  for (int number = 1; number < kTickets; ++number) {
    const Ticket& ticket = state.tickets[number];
    if (ticket.object != kMissing || ticket.offer.is_live) renumber(number);
  }
  std::array<Ticket, kTickets> renumbered = {};
  for (int number = 1; number < kTickets; ++number)
    renumbered[renumber(number)] = state.tickets[number];
  state.tickets = renumbered;
}

}  // namespace

void normalize(State& state, const Options& options) {
  if (options.fast_disk) {
    for (Member& member : state.members) member.durable = member.log.size;
  }
  int lowest_term = kMaxTerm;
  for (int id = 0; id < options.members; ++id) {
    lowest_term = std::min<int>(lowest_term, state.members[id].term);
    forget_lost_claim(state, id, options);
    forget_ended_pairing(state, id);
    forget_unwanted_vote(state, id, options);
    if (state.members[id].leads()) send_entries_and_acknowledgements(state, id, options);
  }
  state.led_terms &= ~(bit(lowest_term) - 1);
  for (int term = 1; term <= options.terms; ++term) forget_delivered_entries(state, term, options);
  for (int number = 1; number < kTickets; ++number) {
    record_replies_and_notes(state, number, options);
    forget_unused_ticket(state, number, options);
  }
  // A trace is easier to read if each ticket keeps its number.
  if (!options.trace) renumber_tickets(state);
}

}  // namespace etcd::model
