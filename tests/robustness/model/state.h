// One state of the model: the members, the tickets in the storage, and the messages in flight.
//
// A state is compared and hashed as bytes, so it has no padding and its unused fields are zero.
// A set of members or terms is a mask of bits. Indexes of entries begin at 1.
#pragma once

#include <array>
#include <cstdint>
#include <type_traits>

#include "options.h"

namespace etcd::model {

using Byte = std::uint8_t;

constexpr int kMaxMembers = 3;
constexpr int kMaxLog = 5;
constexpr int kMaxTerm = 4;
constexpr int kMaxCounter = 7;
constexpr int kTickets = 5;  // Ticket 0 means none.

constexpr int bit(int number) {
  return 1 << number;
}

// An entry is its term and, if it changes the voters, the new set of them.
constexpr int make_entry(int term, int voters) {
  return term | voters << 4;
}
constexpr int term_of(Byte entry) {
  return entry & 15;
}
constexpr int voters_in(Byte entry) {
  return entry >> 4;
}

struct Log {
  Byte size;
  std::array<Byte, kMaxLog> entries;

  Byte at(int index) const { return entries[index - 1]; }
  int last_term() const { return size > 0 ? term_of(at(size)) : 0; }
  void append(int entry) { entries[size++] = entry; }
  void truncate(int length);
  int common_prefix(const Log& other) const;
  // Returns the index of the first change of voters after an index, or 0.
  int next_change(int after) const;
};

enum class Role : Byte { kFollower, kCandidate, kLeader };

struct Member {
  Log log;
  Byte term;
  bool has_voted;
  Role role;
  Byte votes;
  Byte durable;  // The number of synced entries.
  Byte commit;   // Only a leader has one. It is 0 until the leader commits in its own term.
  std::array<Byte, kMaxMembers> match;
  Byte applied;  // The index of the last applied change of voters.
  Byte flushed;  // The same index in the database file.

  // The note, which survives a crash.
  Byte ticket;
  bool has_claimed;
  Byte counter;  // A claim sets it to 1.
  // An old release has dropped the counter. The next counter still exceeds `counter`, because the
  // server derives it from the number of removed members, whose change has caused the rewrite.
  bool lacks_counter;

  bool is_armed;  // This process may claim the ticket.
  bool holds;
  // Its disk was rolled back, and it has not passed the check of its start. The same wait of a
  // sound member needs no state, because no step is forced.
  bool is_checking;
  Byte pairing;      // The ticket of the pairing that this member has begun.
  bool reads_alone;  // Only with Bug::kKeepsReadingAlone.

  bool leads() const { return role == Role::kLeader; }
  int pending_change() const { return log.next_change(applied); }
  // Returns how many entries of the other log this member has on its disk.
  int durable_prefix(const Log& other) const;
};

// The content of a ticket's object in the storage.
enum Object : Byte { kMissing, kOpen, kTaken, kWonByFirstMember };

constexpr Object won_by(int id) {
  return static_cast<Object>(kWonByFirstMember + id);
}

struct Offer {
  bool is_live;  // The offer has its receiver's present word.
  Byte to;
  Byte term;
  Byte barrier;
  bool is_sent;
};

struct Ticket {
  Object object;
  Object former;     // The content before the ticket was taken.
  bool is_answered;  // The follower has accepted the offer.
  Byte swaps;        // The members that have sent a swap.
  Byte replies;      // The members to which the reply "you have won" is in flight.
  Byte was_noted;    // The members whose disk can be rolled back to a note that says "paired".
  Byte was_claimed;  // The same for a note that says "claimed".
  Byte barrier;      // The index that the notes record. Only with Options::checks.
  Byte counter;
  std::array<Byte, kMaxMembers> counters_sent;  // Each member's writes of the counter, as a mask.
  Offer offer;

  bool was_won_by(int id) const { return (object == kTaken ? former : object) == won_by(id); }
};

// The entries that the leader of one term has sent.
struct Sent {
  Log log;
  std::array<Byte, kMaxMembers> reach;  // The number of entries that each member may receive.
};

struct State {
  std::array<Member, kMaxMembers> members;
  std::array<Ticket, kTickets> tickets;
  std::array<Sent, kMaxTerm + 1> sent;
  Log committed;         // The entries that clients know to be committed.
  Byte led_terms;        // The terms that have had a leader.
  bool has_rolled_back;  // It happens at most once.
  bool has_lost_a_win;   // The rollback has removed the only copy of committed entries.
  Byte believers;        // With Bug::kBelievesItsNote: the member whose note says "won".
};
static_assert(std::has_unique_object_representations_v<State>);

int voters_of(const Member& member, const Options& options);
int removed_by(const Member& member, const Options& options);
// Whether the member is a quorum by itself.
bool is_alone(const State& state, int id, const Options& options);
// Whether the member takes this set of members for a quorum.
bool is_quorum(const State& state, int id, int set, const Options& options);
// Whether the member holds its ticket, or may still win it.
bool can_win(const State& state, int id);
// Whether the member has won its ticket, and the ticket's counter is ahead of its note.
bool is_behind_its_ticket(const State& state, int id, const Options& options);
// Whether the check at the member's start would fence it.
bool lacks_its_win(const State& state, int id, const Options& options);

void become_follower(Member& member, int term);
// Ticket 0 gives up the present ticket without taking another.
void take_ticket(State& state, int id, int ticket, const Options& options);
void crash(State& state, int id, const Options& options);

// Sends all that can be sent, and forgets all that can have no further effect. Equivalent states
// then have equal bytes.
void normalize(State& state, const Options& options);

// Returns the invariant that the state violates, or null.
const char* find_violation(const State& state, const Options& options);

}  // namespace etcd::model
