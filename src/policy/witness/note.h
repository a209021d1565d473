// WitnessNote: the file member/witness, which records the member's ticket.
// docs/internals/formats.md has the format.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "ticket/store.h"

namespace etcd::policy {

// A running holder advances its counter at least this often, whatever its election timeout.
inline constexpr std::chrono::seconds kMaxCounterInterval{10};

struct WitnessNote {
  enum class State : std::uint8_t {
    kPaired,
    kClaimed,  // The member may have sent a swap.
    kVoid,     // The member has no right to the ticket, but its partner may have.
  };

  std::string location = {};
  ClusterId cluster = {};
  MemberId member = {};
  MemberId partner = {};
  // How many members the cluster had removed. Ids are never reused, so if the voters are the same
  // at a start and no member was removed, they have not changed in between.
  std::uint64_t removed_members = 0;
  std::string ticket = {};
  State state = State::kVoid;
  // If the partner has won the ticket, it has committed this index. Release 1.3.0 leaves it 0.
  LogIndex barrier = {};
  // A claim sets it to 1, and a holder advances it here before it does in the ticket. Release 1.4.0
  // leaves it 0, or drops it.
  std::uint64_t counter = 0;

  ticket::Name name() const { return {ticket, {member, partner}}; }
  // Whether the ticket proves that the member has continued alone since it wrote this note.
  bool is_behind(const ticket::Ticket& stored) const {
    return counter != 0 && stored.winning_member() == member && stored.counter > counter;
  }

  friend bool operator==(const WitnessNote&, const WitnessNote&) = default;
};

std::string witness_note_json(const WitnessNote& note);
// Errors: kInvalid.
Result<WitnessNote> parse_witness_note(std::string_view json);

// Returns nothing if there is no note. Errors: kInvalid, and those of the file system.
Result<std::optional<WitnessNote>> read_witness_note(base::FileSystem& files,
                                                     const std::string& data_folder);
// Both changes are durable afterwards. After an error, they may or may not have been made.
Status write_witness_note(base::FileSystem& files, const std::string& data_folder,
                          const WitnessNote& note);
Status remove_witness_note(base::FileSystem& files, const std::string& data_folder);

}  // namespace etcd::policy
