#include "policy/witness/retirement.h"

#include <cstdint>
#include <utility>

namespace etcd::policy {

namespace {

constexpr int kRetirementRetryInterval = 10;  // In election timeouts.

enum class RetirementCause : std::uint8_t { kOtherStorage, kMoreVoters, kPartnerLeft };

// A partner that was removed may still run as the holder. It stops only when it reads that a
// recovery has taken the ticket, so such a ticket stays for ever. An open ticket is taken before
// its removal, because the partner could win it after the read.
Status retire_ticket(ticket::Store& store, const WitnessNote& note, RetirementCause cause) {
  TRY_ASSIGN(const ticket::Ticket found, store.read(note.name()));
  if (found.is_won_by(ticket::kRecovery)) return {};
  if (cause == RetirementCause::kOtherStorage) {
    if (found.is_won_by(note.partner)) return {};  // The partner may still use this storage.
    // An empty mount point looks like an emptied storage, so a missing ticket proves nothing.
    if (found.state == ticket::Ticket::State::kMissing)
      return fail(Errc::kNotExist, "the storage is not mounted, or it was emptied");
  }
  if (cause == RetirementCause::kPartnerLeft &&
      (found.is_open() || found.is_won_by(note.partner))) {
    TRY(store.swap(note.name(), found.version, ticket::kRecovery));
    if (!found.is_open()) return {};
  }
  return store.remove(note.name());
}

}  // namespace

TicketRetirement::TicketRetirement(const RunningMember& member) : member_(member) {
  const RepairSite& site = member_.site;
  auto note = read_witness_note(site.files, site.start.data_folder).value_or(std::nullopt);
  if (note && note->state == WitnessNote::State::kClaimed && note->member == member_.id &&
      is_of_former_storage(*note)) {
    former_note_ = std::move(note);
  }
}

bool TicketRetirement::is_of_former_storage(const WitnessNote& note) const {
  return note.location != member_.site.options.witness.location;
}

// A copy that was recovered commits without the partner, so its commit proves nothing.
void TicketRetirement::on_first_commit() {
  if (!former_note_) return;
  member_.jobs.post([this] {
    if (former_storage_ || member_.node.cluster()->find(former_note_->partner) == nullptr) return;
    auto store = member_.site.options.witness.access.open(former_note_->location);
    if (!store) return warn(*former_note_, store.error());
    retire(*former_note_, former_storage_.emplace(member_, std::move(*store)));
  });
}

// A member that was removed leaves the ticket to its partner.
void TicketRetirement::on_pair_ended(const WitnessNote& note, WitnessStorage& storage) {
  const bool is_own = note.cluster == member_.cluster_id && note.member == member_.id;
  if (is_own && member_.node.cluster()->find(member_.id) != nullptr) return retire(note, storage);
  (void)close_note(note);  // The next start tries again.
}

void TicketRetirement::retire(const WitnessNote& note, WitnessStorage& storage) {
  const bool has_partner_left = member_.node.cluster()->find(note.partner) == nullptr;
  const RetirementCause cause = is_of_former_storage(note) ? RetirementCause::kOtherStorage
                                : has_partner_left         ? RetirementCause::kPartnerLeft
                                                           : RetirementCause::kMoreVoters;
  const auto finish = [this, note, &storage](const Status& retired) {
    if (!retired) {
      if (is_of_former_storage(note)) warn(note, retired.error());
      member_.jobs.after(kRetirementRetryInterval * member_.election_timeout,
                         [this, note, &storage] { retire(note, storage); });
      return;
    }
    (void)close_note(note);
    if (!is_of_former_storage(note)) return;
    member_.site.logger.info("gave up the ticket of the former witness", {{"ticket", note.ticket}});
  };
  storage.call<void>([=](ticket::Store& store) { return retire_ticket(store, note, cause); },
                     finish);
}

// A pairing may have replaced the note. While the pair exists, `etcdutl recover` needs a void note.
Status TicketRetirement::close_note(const WitnessNote& note) const {
  const RepairSite& site = member_.site;
  TRY_ASSIGN(auto stored, read_witness_note(site.files, site.start.data_folder));
  if (!stored || stored->ticket != note.ticket) return {};
  if (!is_of_former_storage(note)) return remove_witness_note(site.files, site.start.data_folder);
  stored->state = WitnessNote::State::kVoid;
  return write_witness_note(site.files, site.start.data_folder, *stored);
}

void TicketRetirement::warn(const WitnessNote& note, const Error& error) {
  if (std::exchange(has_warned_, true)) return;
  member_.site.logger.warn(
      "failed to delete the ticket of the former witness; while the ticket exists, an old image "
      "of this member's disk can continue alone",
      {{"location", note.location}, {"ticket", note.ticket}, base::LogField(error)});
}

}  // namespace etcd::policy
