// FormerTicket: removes the ticket that this member claimed before --witness was changed or
// removed. No pairing replaces that ticket, so an old image of the member's disk could hold with it
// again.
//
// Owner: ManagedNode. It runs as jobs of the node's worker.
#pragma once

#include <optional>

#include "policy/running_member.h"
#include "policy/witness/note.h"
#include "policy/witness/storage.h"

namespace etcd::policy {

class FormerTicket {
 public:
  // Reads the note, so it must come before the Witness, whose next pairing overwrites the note.
  explicit FormerTicket(const RunningMember& member);

  // Any thread may call this, after this process has committed an entry. The commit proves that
  // the partner has caught up, and that this is not a copy of a holder that still needs the ticket.
  void on_first_commit();

 private:
  void begin();
  void remove();
  void finish(const Status& removed);
  void warn(const Error& error);

  const RunningMember& member_;
  std::optional<WitnessNote> note_;
  std::optional<WitnessStorage> storage_;
  bool has_warned_ = false;
};

}  // namespace etcd::policy
