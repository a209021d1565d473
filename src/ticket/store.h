// Store: the witness's storage. It holds tickets, each of which can be won once.
//
// The only primitive is a compare-and-swap on an existing ticket. A create-if-absent would be
// wrong: in an emptied bucket or an unmounted directory, both members would win.
//
// Any thread may call a store, and each call blocks. After an error, a change may have been made,
// or may still be made later. Only a read tells.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::ticket {

// `etcdutl recover` wins tickets under this id. Raft allows it for no member.
inline constexpr MemberId kRecovery(std::numeric_limits<std::uint64_t>::max());

struct Name {
  std::string text;                 // 32 hex digits
  std::array<MemberId, 2> members;  // Only these and kRecovery can win the ticket.
};

// Returns 128 random bits as the text of a name. `random` returns 64 bits.
std::string draw_name(const std::function<std::uint64_t()>& random);
bool is_name(std::string_view text);
// Returns the decimal number with which the text begins, or 0.
std::uint64_t parse_counter(std::string_view text);

struct Ticket {
  enum class State : std::uint8_t { kMissing, kOpen, kWon };

  State state = State::kMissing;
  MemberId winner = {};
  std::string version = {};  // The condition of a swap: an ETag, or the ending of a file's name.
  // The member from which kRecovery has taken the ticket, or 0.
  MemberId former_winner = {};
  std::uint64_t counter = 0;  // See Store::advance(). It is 0 if it is missing or damaged.

  bool is_open() const { return state == State::kOpen; }
  bool is_won_by(MemberId id) const { return state == State::kWon && winner == id; }
  // The member that has won, even if kRecovery has taken the ticket since. Otherwise 0.
  MemberId winning_member() const { return winner == kRecovery ? former_winner : winner; }
};

class Store {
 public:
  virtual ~Store() = default;

  // Makes an open ticket. Never repeat it with the same name: a late copy of the request could
  // reopen a ticket that was won and removed.
  virtual Status create(const Name& name) = 0;
  // A winner that it returns is durable.
  virtual Result<Ticket> read(const Name& name) = 0;
  // Names `winner` if the ticket still has that version. A member that kRecovery replaces becomes
  // the former winner, and its counter stays.
  // Errors: kExists if the ticket has another version, or is missing.
  virtual Status swap(const Name& name, const std::string& version, MemberId winner) = 0;
  // Sets the counter of a ticket that a read has found won. It never creates a ticket, or changes
  // the winner. The version need not change, so a write that arrives late can lower the counter.
  // Errors: kExists if the ticket has another winner by now, or is missing.
  virtual Status advance(const Name& name, const Ticket& won, std::uint64_t counter) = 0;
  // Succeeds also if the ticket is missing.
  virtual Status remove(const Name& name) = 0;
};

struct Attempt {
  bool is_accepted = false;  // The storage has answered the swap with success.
  Ticket ticket;             // What a read after the swap has found.
};

// Swaps, and then reads, since the reply to a swap that has succeeded may get lost.
Result<Attempt> try_to_win(Store& store, const Name& name, const std::string& version,
                           MemberId winner);

// Tests with a new ticket that the storage obeys the condition of a swap. It removes the ticket.
// Errors: kUnsupported, with the reason, if the storage is not fit for a witness; the store's.
Status check_conditions(Store& store, const Name& scratch);

}  // namespace etcd::ticket
