#include "policy/witness/former_ticket.h"

#include <utility>

namespace etcd::policy {

namespace {

constexpr int kRemovalRetryInterval = 10;  // In election timeouts.

// A ticket that the partner or a recovery has won stays, because this member cannot hold with it.
Status remove_claimed_ticket(ticket::Store& store, const WitnessNote& note) {
  TRY_ASSIGN(const ticket::Ticket found, store.read(note.name()));
  // An empty mount point looks like an emptied storage, so a missing ticket proves nothing.
  if (found.state == ticket::Ticket::State::kMissing)
    return fail(Errc::kNotExist, "the storage is not mounted, or it was emptied");
  return found.is_open() || found.is_won_by(note.member) ? store.remove(note.name()) : Status();
}

}  // namespace

FormerTicket::FormerTicket(const RunningMember& member) : member_(member) {
  const RepairSite& site = member_.site;
  auto note = read_witness_note(site.files, site.start.data_folder).value_or(std::nullopt);
  if (note && note->state == WitnessNote::State::kClaimed && note->member == member_.id &&
      note->location != site.options.witness.location) {
    note_ = std::move(note);
  }
}

void FormerTicket::on_first_commit() {
  if (note_) member_.jobs.post([this] { begin(); });
}

// A copy that was recovered commits without the partner, so its commit proves nothing.
void FormerTicket::begin() {
  if (storage_ || member_.node.cluster()->find(note_->partner) == nullptr) return;
  auto store = member_.site.options.witness.access.open(note_->location);
  if (!store) return warn(store.error());
  storage_.emplace(member_, std::move(*store));
  remove();
}

void FormerTicket::remove() {
  storage_->call<void>(
      [note = *note_](ticket::Store& store) { return remove_claimed_ticket(store, note); },
      [this](const Status& removed) { finish(removed); });
}

void FormerTicket::finish(const Status& removed) {
  if (!removed) {
    warn(removed.error());
    member_.jobs.after(kRemovalRetryInterval * member_.election_timeout, [this] { remove(); });
    return;
  }
  const RepairSite& site = member_.site;
  // A void note keeps later starts away from the storage. A pairing may have replaced the note.
  auto note = read_witness_note(site.files, site.start.data_folder).value_or(std::nullopt);
  if (note == note_) {
    note->state = WitnessNote::State::kVoid;
    (void)write_witness_note(site.files, site.start.data_folder, *note);
  }
  site.logger.info("gave up the ticket of the former witness", {{"ticket", note_->ticket}});
}

void FormerTicket::warn(const Error& error) {
  if (std::exchange(has_warned_, true)) return;
  member_.site.logger.warn(
      "failed to delete the ticket of the former witness; while the ticket exists, an old image "
      "of this member's disk can continue alone",
      {{"location", note_->location}, {"ticket", note_->ticket}, base::LogField(error)});
}

}  // namespace etcd::policy
