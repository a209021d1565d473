#include "utl/recover_witness.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/output.h"
#include "cli/terminal.h"
#include "s3/bucket_tickets.h"

namespace etcd::utl {

namespace {

// A directory may hang, and the command must not.
policy::WitnessAccess witness_access() {
  return {s3::open_tickets, [](std::function<void()> work, const std::function<void()>&) {
            std::thread(std::move(work)).detach();
          }};
}

}  // namespace

std::optional<SurvivorsWitness> SurvivorsWitness::ask(base::FileSystem& files,
                                                      const std::string& folder,
                                                      const policy::Survivors& survivors) {
  std::vector<MemberId> voters;
  for (const policy::Survivor& one : survivors.members) {
    if (!one.member.is_learner) voters.push_back(one.member.id);
  }
  if (voters.size() != 2) return std::nullopt;
  SurvivorsWitness witness;
  const auto note = policy::read_witness_note(files, folder);
  if (!note) {
    witness.finding_.text =
        "the other member may have continued alone, and " + describe(note.error());
    return witness;
  }
  if (!*note || (*note)->cluster != survivors.cluster ||
      !std::ranges::is_permutation(voters, (*note)->name().members)) {
    return std::nullopt;
  }
  witness.note_ = **note;
  witness.finding_ = policy::ask_witness(witness.note_, witness_access());
  return witness;
}

Status SurvivorsWitness::take_ticket() const {
  return policy::take_ticket_from_partner(note_, finding_, witness_access());
}

bool take_replaced_ticket(const Result<std::optional<policy::WitnessNote>>& note) {
  if (note && !*note) return false;
  const Status taken =
      note ? policy::take_ticket_from_both(**note, witness_access()) : fail(note.error());
  if (taken) return true;
  cli::note("Warning: the witness's ticket cannot be taken (" +
            cli::printable(describe(taken.error())) +
            "). The other member may continue alone with the old data. Keep it stopped until you "
            "have restored it, or moved its data away.");
  return false;
}

}  // namespace etcd::utl
