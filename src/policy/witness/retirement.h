// TicketRetirement: disposes of the tickets that no pairing replaces, because the voters or
// --witness have changed. An old image of a disk could otherwise hold with such a ticket.
//
// The note stays until the storage has answered, so a restart resumes the work.
// Owner: ManagedNode, also without --witness. It runs as jobs of the node's worker.
#pragma once

#include <optional>

#include "policy/running_member.h"
#include "policy/witness/note.h"
#include "policy/witness/storage.h"

namespace etcd::policy {

class TicketRetirement {
 public:
  // Reads the note, so it must come before the Witness, whose next pairing overwrites the note.
  explicit TicketRetirement(const RunningMember& member);

  // Retires a ticket that this member claimed under another value of --witness. Any thread may call
  // this, after this process has committed an entry. The commit proves that the partner has caught
  // up, and that this is not a copy of a holder that still needs the ticket.
  void on_first_commit();
  // Retires the note's ticket. The database file must have the change of voters.
  void on_pair_ended(const WitnessNote& note, WitnessStorage& storage);

 private:
  void retire(const WitnessNote& note, WitnessStorage& storage);
  Status close_note(const WitnessNote& note) const;
  bool is_of_former_storage(const WitnessNote& note) const;
  void warn(const WitnessNote& note, const Error& error);

  const RunningMember& member_;
  std::optional<WitnessNote> former_note_;
  std::optional<WitnessStorage> former_storage_;
  bool has_warned_ = false;
};

}  // namespace etcd::policy
