// The parts of `etcdutl recover` and of a restore that use the witness of a pair.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "cluster/member.h"
#include "policy/quorum/recovery_files.h"
#include "policy/witness/recovery.h"
#include "utl/progress.h"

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

// The ticket of the data that a restore replaces. That data may be a clone's, so the restore takes
// the ticket only if no member of the pair is running.
class ReplacedTicket {
 public:
  // Reads the note in the data directory. A default object has no ticket.
  ReplacedTicket(base::FileSystem& files, const std::string& folder);
  ReplacedTicket() = default;

  bool has_note() const { return note_ && *note_; }
  // `members` are those of the old cluster. Without an id, a member may be the partner.
  // Errors: kInvalid if the partner answers.
  Status begin_watch(std::vector<cluster::Member> members);
  // Call it before the data is replaced. If a member has won the ticket, this waits until that
  // member would have advanced the counter. Errors: kInvalid if a member runs; those of `progress`.
  Status finish_watch(const Progress& progress) const;
  // Call it after the data is replaced. A failure only prints a warning.
  // Returns whether a ticket is taken.
  bool take() const;

 private:
  Status check_partner_is_silent() const;
  Status refuse(MemberId running, const std::string& evidence) const;

  std::string note_path_;
  Result<std::optional<policy::WitnessNote>> note_ = std::nullopt;
  std::vector<cluster::Member> members_;
  Result<ticket::Ticket> seen_ = fail(Errc::kCanceled);  // At the beginning of the watch.
  std::chrono::steady_clock::time_point seen_at_;
};

}  // namespace etcd::utl
