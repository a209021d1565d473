#include "state.h"

#include <algorithm>
#include <bit>

namespace etcd::model {

namespace {

// A new word invalidates all offers to the member.
void draw_word(State& state, int id, const Options& options) {
  if (options.has(Bug::kIgnoresTheWord)) return;
  for (Ticket& ticket : state.tickets) {
    if (ticket.offer.to == id) ticket.offer = {};
  }
}

// Each member that is in no later term could confirm a read that begins in this state.
bool can_read(const State& state, int id, const Options& options) {
  const Member& leader = state.members[id];
  int confirming = 0;
  for (int other = 0; other < options.members; ++other) {
    if (state.members[other].term <= leader.term) confirming |= bit(other);
  }
  const bool is_ready =
      leader.commit > 0 || (options.has(Bug::kReadsBeforeACommit) && leader.holds);
  return is_ready && (leader.reads_alone || is_quorum(state, id, confirming, options));
}

}  // namespace

void Log::truncate(int length) {
  while (size > length) entries[--size] = 0;
}

int Log::common_prefix(const Log& other) const {
  int length = 0;
  while (length < size && length < other.size && entries[length] == other.entries[length]) ++length;
  return length;
}

int Log::next_change(int after) const {
  for (int index = after + 1; index <= size; ++index) {
    if (voters_in(at(index)) != 0) return index;
  }
  return 0;
}

int Member::durable_prefix(const Log& other) const {
  return std::min<int>(durable, log.common_prefix(other));
}

int voters_of(const Member& member, const Options& options) {
  return member.applied > 0 ? voters_in(member.log.at(member.applied)) : bit(options.voters) - 1;
}

int removed_by(const Member& member, const Options& options) {
  int ever = bit(options.voters) - 1;
  for (int index = 1; index <= member.applied; ++index) ever |= voters_in(member.log.at(index));
  return ever & ~voters_of(member, options);
}

// Holding does not count while the log has a change of voters, except the other's removal.
bool is_alone(const State& state, int id, const Options& options) {
  const Member& member = state.members[id];
  if (!member.holds) return false;
  if (options.has(Bug::kIgnoresAPendingChange)) return true;
  for (int index = member.pending_change(); index > 0; index = member.log.next_change(index)) {
    if (voters_in(member.log.at(index)) != bit(id)) return false;
  }
  return true;
}

bool is_quorum(const State& state, int id, int set, const Options& options) {
  if (is_alone(state, id, options) && (set & bit(id))) return true;
  const unsigned voters = voters_of(state.members[id], options);
  return 2 * std::popcount(set & voters) > std::popcount(voters);
}

bool can_win(const State& state, int id) {
  const Member& member = state.members[id];
  const Object object = state.tickets[member.ticket].object;
  const bool may_claim = member.is_armed || member.has_claimed;
  return member.holds || (may_claim && (object == kOpen || object == won_by(id)));
}

bool is_behind_its_ticket(const State& state, int id, const Options& options) {
  const Member& member = state.members[id];
  const Ticket& ticket = state.tickets[member.ticket];
  if (!ticket.was_won_by(id) || options.has(Bug::kIgnoresTheCounter)) return false;
  if (member.lacks_counter) return ticket.counter > 0 && options.has(Bug::kFencesWithoutACounter);
  return ticket.counter > member.counter;
}

bool lacks_its_win(const State& state, int id, const Options& options) {
  const Member& member = state.members[id];
  if (is_behind_its_ticket(state, id, options)) return true;
  if (state.tickets[member.ticket].was_won_by(id) && !member.has_claimed) return true;
  if (options.has(Bug::kChecksOnlyItsOwnTicket)) return false;
  return std::ranges::any_of(state.members, [&](const Member& partner) {
    const Ticket& ticket = state.tickets[partner.ticket];
    const bool is_older = member.durable_prefix(state.committed) < ticket.barrier ||
                          options.has(Bug::kFencesWithoutABarrier);
    return partner.ticket != member.ticket && ticket.was_won_by(id) && is_older;
  });
}

void become_follower(Member& member, int term) {
  if (term > member.term) {
    member.term = term;
    member.has_voted = false;
  }
  member.role = Role::kFollower;
  member.votes = member.commit = 0;
  member.match = {};
  member.reads_alone = false;
}

void take_ticket(State& state, int id, int ticket, const Options& options) {
  Member& member = state.members[id];
  member.ticket = ticket;
  member.is_armed = ticket != 0;
  member.has_claimed = member.holds = member.lacks_counter = false;
  member.counter = 0;
  member.pairing = 0;
  draw_word(state, id, options);
}

void crash(State& state, int id, const Options& options) {
  Member& member = state.members[id];
  become_follower(member, member.term);
  member.log.truncate(member.durable);
  member.applied = member.flushed;
  member.holds = false;
  member.pairing = 0;
  member.is_armed = options.has(Bug::kClaimsAfterARestart) && member.ticket != 0;
  for (Ticket& ticket : state.tickets) ticket.replies &= ~bit(id);
  draw_word(state, id, options);
}

const char* find_violation(const State& state, const Options& options) {
  const Log& committed = state.committed;
  int copies = 0;
  int holders = 0;
  for (int id = 0; id < options.members; ++id) {
    const Member& member = state.members[id];
    copies += member.durable_prefix(committed) == committed.size;
    holders += is_alone(state, id, options);
    if (options.checks && !state.has_rolled_back && lacks_its_win(state, id, options))
      return "a sound member is fenced";
    if (!member.leads()) continue;
    if (member.log.common_prefix(committed) < committed.size &&
        member.term >= committed.last_term()) {
      return "a leader lacks a committed entry";
    }
    if (member.commit < committed.size && can_read(state, id, options)) return "stale read";
  }
  if (copies == 0 && !state.has_lost_a_win) return "a committed entry is on no disk";
  // A planted bug has to do harm that a client sees.
  return holders > 1 && options.has(Bug::kNone) ? "two holders" : nullptr;
}

}  // namespace etcd::model
