#include "utl/recover/witness.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/paths.h"
#include "s3/bucket_tickets.h"
#include "utl/recover/peer_probe.h"

namespace etcd::utl {

namespace {

// The margin covers the holder's read and its two writes.
constexpr auto kHolderWatchTime = policy::kMaxCounterInterval + std::chrono::seconds(3);
constexpr std::chrono::milliseconds kHolderPollInterval{500};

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

ReplacedTicket::ReplacedTicket(base::FileSystem& files, const std::string& folder)
    : note_path_(datadir::Paths(folder).witness_note()),
      note_(policy::read_witness_note(files, folder)) {}

// After the restore of the first member, the ticket is taken, and that member may run again.
Status ReplacedTicket::begin_watch(std::vector<cluster::Member> members) {
  if (!has_note()) return {};
  members_ = std::move(members);
  seen_ = policy::read_ticket(**note_, witness_access());
  seen_at_ = std::chrono::steady_clock::now();
  return seen_ && seen_->is_won_by(ticket::kRecovery) ? Status() : check_partner_is_silent();
}

// A read that fails proves nothing. take() compares the ticket once more.
Status ReplacedTicket::finish_watch(const Progress& progress) const {
  if (!has_note() || !seen_ || seen_->is_won_by(ticket::kRecovery)) return {};
  const bool has_holder = seen_->state == ticket::Ticket::State::kWon;
  if (has_holder)
    cli::note("Watching the witness's ticket for a few seconds, to see that its holder is down.");
  for (bool is_last = false; !is_last;) {
    is_last = !has_holder || std::chrono::steady_clock::now() - seen_at_ >= kHolderWatchTime;
    const auto found = policy::read_ticket(**note_, witness_access());
    if (found && found->is_won_by(ticket::kRecovery)) return {};
    if (found && policy::shows_running_holder(*seen_, *found))
      return refuse(found->winner, "it holds the witness's ticket, and has just written to it");
    if (!is_last) std::this_thread::sleep_for(kHolderPollInterval);
    TRY(progress(0, 0));
  }
  return check_partner_is_silent();
}

Status ReplacedTicket::check_partner_is_silent() const {
  const policy::WitnessNote& note = **note_;
  std::vector<cluster::Member> asked = members_;
  std::erase_if(asked, [&](const cluster::Member& one) {
    return one.id != note.partner && one.id != MemberId(0);
  });
  if (asked.empty()) return {};
  for (const node::MemberReport& report : probe_members(note.cluster, asked)) {
    if (report.is_reachable) return refuse(report.member.id, "it answers at its peer URL");
  }
  return {};
}

Status ReplacedTicket::refuse(MemberId running, const std::string& evidence) const {
  const auto member = std::ranges::find(members_, running, &cluster::Member::id);
  const std::string name =
      member == members_.end() ? cluster::to_hex(running) : cli::printable(member->name);
  return fail(Errc::kInvalid,
              "refused: the member " + name + " of the pair is running (" + evidence +
                  "); stop that member, and run this command again. If this is only a rehearsal "
                  "on a clone, leave that member running, and remove " +
                  note_path_ + " on the clone");
}

bool ReplacedTicket::take() const {
  if (note_ && !*note_) return false;
  const auto take_seen = [this]() -> Status {
    if (!note_) return fail(note_.error());
    if (!seen_) return fail(seen_.error());
    return policy::take_ticket_from_both(**note_, *seen_, witness_access());
  };
  const Status taken = take_seen();
  if (taken) return true;
  cli::note("Warning: the witness's ticket cannot be taken (" +
            cli::printable(describe(taken.error())) +
            "). The other member may continue alone with the old data. Keep it stopped until you "
            "have restored it, or moved its data away.");
  return false;
}

}  // namespace etcd::utl
