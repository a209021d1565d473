#include "policy/witness/recovery.h"

#include <chrono>
#include <future>
#include <utility>

#include "datadir/paths.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kRecoveryCallTimeout{15};

using TicketCall = std::function<Result<ticket::Ticket>(ticket::Store&)>;

Result<ticket::Ticket> call_with_timeout(const WitnessNote& note, const WitnessAccess& access,
                                         const TicketCall& call) {
  TRY_ASSIGN(std::shared_ptr<ticket::Store> store, access.open(note.location));
  const auto promise = std::make_shared<std::promise<Result<ticket::Ticket>>>();
  std::future<Result<ticket::Ticket>> result = promise->get_future();
  access.run_apart([=] { promise->set_value(call(*store)); }, [] {});
  if (result.wait_for(kRecoveryCallTimeout) == std::future_status::ready) return result.get();
  return fail(Errc::kTimeout, "the storage does not answer");
}

Result<ticket::Ticket> swap_with_timeout(const WitnessNote& note, const WitnessAccess& access,
                                         const ticket::Ticket& seen) {
  return call_with_timeout(note, access, [=](ticket::Store& store) -> Result<ticket::Ticket> {
    TRY_ASSIGN(ticket::Attempt attempt,
               ticket::try_to_win(store, note.name(), seen.version, ticket::kRecovery));
    return std::move(attempt.ticket);
  });
}

WitnessFinding judge_ticket(const WitnessNote& note, const ticket::Ticket& ticket) {
  const auto found = [&](bool has_all_writes, const char* text) {
    return WitnessFinding{has_all_writes, text, ticket};
  };
  if (ticket.is_won_by(note.partner))
    return found(false, "the other member has won the witness's ticket, and has continued alone");
  if (ticket.is_won_by(ticket::kRecovery))
    return found(false, "an earlier recovery has taken the witness's ticket, or a restore has");
  if (ticket.state == ticket::Ticket::State::kMissing)
    return found(false,
                 "the witness's ticket is gone, so the other member may have continued alone");
  if (note.state == WitnessNote::State::kVoid)
    return found(false, "this member has no ticket, so the other member may have continued alone");
  if (ticket.is_open()) return found(true, "no member has won the witness's ticket");
  if (note.state == WitnessNote::State::kClaimed && !note.is_behind(ticket))
    return found(true, "this member has won the witness's ticket");
  return found(false, "this member has continued alone, but its data directory was rolled back");
}

// The member does not claim: if its start fails later, it must not be a holder at the next start.
Status win_ticket(base::FileSystem& files, const std::string& data_folder,
                  const std::string& location, const WitnessAccess& access) {
  TRY_ASSIGN(const std::optional<WitnessNote> note, read_witness_note(files, data_folder));
  if (!note) return {};
  if (note->location != location)
    return fail(Errc::kInvalid, "this member has paired under another value of --witness");
  const WitnessFinding finding = ask_witness(*note, access);
  if (!finding.has_all_writes) return fail(Errc::kInvalid, finding.text);
  return take_ticket_from_partner(*note, finding, access);
}

}  // namespace

Result<ticket::Ticket> read_ticket(const WitnessNote& note, const WitnessAccess& access) {
  return call_with_timeout(note, access,
                           [name = note.name()](ticket::Store& store) { return store.read(name); });
}

WitnessFinding ask_witness(const WitnessNote& note, const WitnessAccess& access) {
  const auto ticket = read_ticket(note, access);
  if (ticket) return judge_ticket(note, *ticket);
  return {.text = "the other member may have continued alone, and the witness cannot be asked (" +
                  describe(ticket.error()) + ")"};
}

Status take_ticket_from_partner(const WitnessNote& note, const WitnessFinding& finding,
                                const WitnessAccess& access) {
  // A member that lacks its own win may be a clone, whose original still holds the ticket.
  const bool lacks_own_win = finding.ticket.is_won_by(note.member) && !finding.has_all_writes;
  if (!finding.ticket.is_open() && !finding.ticket.is_won_by(note.partner) && !lacks_own_win)
    return {};
  TRY_ASSIGN(ticket::Ticket after, swap_with_timeout(note, access, finding.ticket));
  // In some buckets, each counter gives the ticket a new version.
  if (after.is_won_by(finding.ticket.winner)) {
    TRY_ASSIGN(after, swap_with_timeout(note, access, after));
  }
  if (after.is_won_by(ticket::kRecovery)) return {};
  return fail(Errc::kInvalid, "the witness's ticket has just changed, so a member is running");
}

bool shows_running_holder(const ticket::Ticket& before, const ticket::Ticket& after) {
  if (after.state != ticket::Ticket::State::kWon || after.winner == ticket::kRecovery) return false;
  return after.winner != before.winner || after.counter > before.counter;
}

Status take_ticket_from_both(const WitnessNote& note, const ticket::Ticket& seen,
                             const WitnessAccess& access) {
  TRY_ASSIGN(ticket::Ticket found, read_ticket(note, access));
  for (int swaps = 0; !found.is_won_by(ticket::kRecovery); ++swaps) {
    if (found.state == ticket::Ticket::State::kMissing)
      return fail(Errc::kNotExist, "the storage does not have it");
    if (shows_running_holder(seen, found)) return fail(Errc::kInvalid, "its holder is running");
    if (swaps == 1) return fail(Errc::kIo, "the storage rejects the change");
    TRY_ASSIGN(found, swap_with_timeout(note, access, found));
  }
  return {};
}

Status win_before_forcing(base::FileSystem& files, const std::string& data_folder,
                          const std::string& location, const WitnessAccess& access) {
  const Status won = win_ticket(files, data_folder, location, access);
  if (won) return {};
  return fail(Errc::kInvalid,
              "refusing --force-new-cluster: " + describe(won.error()) +
                  ". Use 'etcdutl recover', which says what is lost. If this data directory is a "
                  "copy, or the cluster has no witness any more, remove " +
                  datadir::Paths(data_folder).witness_note());
}

}  // namespace etcd::policy
