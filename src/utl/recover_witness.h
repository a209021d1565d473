// The parts of `etcdutl recover` and of a restore that use the witness of a pair.
#pragma once

#include <optional>
#include <string>

#include "base/file.h"
#include "policy/quorum/recovery_files.h"
#include "policy/witness/recovery.h"

namespace etcd::utl {

class SurvivorsWitness {
 public:
  // Returns nothing unless the survivor is one of two voters, and has paired with the other.
  static std::optional<SurvivorsWitness> ask(base::FileSystem& files, const std::string& folder,
                                             const policy::Survivors& survivors);

  const policy::WitnessFinding& finding() const { return finding_; }
  // See policy::take_ticket_from_partner().
  Status take_ticket() const;

 private:
  policy::WitnessNote note_;
  policy::WitnessFinding finding_;
};

// `note` is the note of the data that a restore has replaced. A failure only prints a warning.
// Returns whether a ticket is taken.
bool take_replaced_ticket(const Result<std::optional<policy::WitnessNote>>& note);

}  // namespace etcd::utl
