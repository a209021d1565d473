// OwnTicket: this member's ticket, from the pairing that gives it to the pairing that replaces it.
//
// It writes the note, and is the only source of raft::Hold. README.md has the rules.
// Owner: Witness. All functions run as jobs. While is_busy(), no other change may be begun.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "policy/running_member.h"
#include "policy/witness/messages.h"
#include "policy/witness/note.h"
#include "policy/witness/retirement.h"
#include "policy/witness/storage.h"

namespace etcd::policy {

struct PairView : node::PairStatus {
  std::uint64_t removed_members = 0;  // It was read before the status.
};

class OwnTicket {
 public:
  enum class Standing : std::uint8_t {
    kNone,
    kCold,     // An earlier process has paired. The disk may have been rolled back since.
    kArmed,    // This process has paired, and may claim.
    kClaimed,  // The outcome of the claim is not known yet.
    kHeld,
    kLost,
    kRolledBack,  // The storage names this member, but its data is older. It is fenced.
  };
  using Done = std::function<void(const Status&)>;
  // A change from the present ticket to the ticket `next`.
  struct Change {
    ticket::Name next;
    Term term;  // The change fails unless the member is still in this term.
    bool removes_present = false;
    bool takes_next = false;               // If it is false, the member has no ticket afterwards.
    std::optional<LogIndex> barrier = {};  // A leader has yet to append it.
  };

  OwnTicket(const RunningMember& member, WitnessStorage& storage, TicketRetirement& retirement);

  // Tells raft whether this member is alone, and passes the status after that to `then`.
  void look(std::function<void(const PairView&)> then);
  // A holder is a quorum only while this is set. Returns whether raft has to be told.
  bool set_wants_alone(bool wants_alone);
  // Ends the ticket if the voters have changed, and keeps the note up to date.
  void follow_voters(const PairView& view);
  // Reads the ticket at intervals, to notice its loss or its removal. A holder then advances the
  // counter.
  void read_if_due();

  // Tries to win the ticket if the member may. After success, the standing is up to date.
  void claim(Done done);
  // Stops holding, and then makes the change. After an error the member keeps its ticket.
  void change(const Change& change, Done done);
  // Takes the ticket of the last change(), which the partner has accepted.
  Status take_offered();
  // The member has lost a win. Only a person can end this.
  void fence();

  Standing standing() const { return standing_; }
  bool may_claim() const {
    return standing_ == Standing::kArmed || standing_ == Standing::kClaimed;
  }
  bool is_busy() const { return is_busy_; }
  // Whether the storage has yet to answer for the ticket of an earlier process.
  bool is_unread() const { return is_unread_; }
  TicketReport report() const;
  bool is_open() const { return is_open_; }
  const std::string& word() const { return word_; }
  // The note, if it is for this pair and this storage.
  const std::optional<WitnessNote>& note() const { return note_; }
  // Whether the member's database file has the entry. If not, this asks for a flush.
  bool has_in_database(LogIndex index) const;

 private:
  void load(const PairView& view);
  void end_ticket(const PairView& view);
  void void_note();
  void swap(const ticket::Ticket& open, Done done);
  void learn(const ticket::Ticket& ticket);
  void begin_holding();
  void advance_counter(const ticket::Ticket& won);
  void finish_advance(const Status& advanced);
  void finish_change(const Change& change, const PairView& view, const Done& done);
  Status write(WitnessNote note);
  Status write_state(WitnessNote::State state);
  void set_ticket(Standing standing);

  const RunningMember& member_;
  WitnessStorage& storage_;
  TicketRetirement& retirement_;
  std::optional<WitnessNote> note_;
  Standing standing_ = Standing::kNone;
  std::string word_;
  std::uint64_t voters_version_ = 0;
  bool is_loaded_ = false;
  bool wants_alone_ = false;
  bool is_busy_ = false;
  bool is_giving_up_ = false;
  bool is_open_ = false;
  bool is_reading_ = false;
  bool is_unread_ = false;
  bool has_partner_won_ = false;
  bool is_claim_unchecked_ = false;  // The note has the claim of an earlier process.
  bool has_advance_failed_ = false;
  std::chrono::nanoseconds next_read_ = {};
  std::chrono::nanoseconds next_advance_ = {};
  std::chrono::nanoseconds holds_from_ = {};
  // The ticket of an ended pair is retired once the database has the entry at `ended_at_`.
  std::optional<WitnessNote> ended_;
  LogIndex ended_at_;
};

}  // namespace etcd::policy
