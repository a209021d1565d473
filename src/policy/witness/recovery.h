// What the witness means for a member of a pair that is told to continue alone, by `etcdutl
// recover` or by --force-new-cluster, or that is restored. Its partner may have won the ticket, and
// taken writes alone.
//
// The functions block for the storage, for a limited time.
#pragma once

#include <string>

#include "base/file.h"
#include "policy/witness/note.h"
#include "policy/witness_options.h"

namespace etcd::policy {

struct WitnessFinding {
  // The member holds the ticket or can win it, and so has every acknowledged write.
  bool has_all_writes = false;
  std::string text;            // A sentence about the ticket, without its full stop.
  ticket::Ticket ticket = {};  // It is missing if the storage does not answer.
};

// Both only read.
Result<ticket::Ticket> read_ticket(const WitnessNote& note, const WitnessAccess& access);
WitnessFinding ask_witness(const WitnessNote& note, const WitnessAccess& access);
// Makes sure that the partner cannot win the ticket. A partner that has won it stops at its next
// read. Errors: kInvalid if the partner has won it since `finding`; those of the storage.
Status take_ticket_from_partner(const WitnessNote& note, const WitnessFinding& finding,
                                const WitnessAccess& access);

// Whether a member has won the ticket between two reads, or has advanced its counter.
bool shows_running_holder(const ticket::Ticket& before, const ticket::Ticket& after);
// For a restore that has replaced the data: afterwards neither member can continue alone with the
// old data, but both together can. Errors: kInvalid if a holder has run since the read of `seen`;
// kNotExist if the ticket is missing; those of the storage.
Status take_ticket_from_both(const WitnessNote& note, const ticket::Ticket& seen,
                             const WitnessAccess& access);

// For --force-new-cluster: succeeds if the data directory has no note, or if the partner has not
// won the ticket and never will. `location` is the value of --witness.
// Errors: kInvalid, with what to do instead.
Status win_before_forcing(base::FileSystem& files, const std::string& data_folder,
                          const std::string& location, const WitnessAccess& access);

}  // namespace etcd::policy
