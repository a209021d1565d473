#include "policy/witness/admission.h"

#include <utility>

#include "base/plant.h"
#include "cluster/member.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::seconds kAdmissionReadTimeout{2};
// In election timeouts. A member without a leader asks for votes more often than this.
constexpr int kAdmissionAnswerTimeout = 3;
constexpr std::size_t kMaxKnownWinners = 8;

}  // namespace

Admission::Admission(const RunningMember& member, WitnessStorage& storage, OwnTicket& own)
    : member_(member), storage_(storage), own_(own) {
  member_.set_ignores_partner(!PLANTED(witness_votes_before_its_check));
}

void Admission::step(const PairView& view) {
  if (is_admitted_ || own_.standing() == OwnTicket::Standing::kRolledBack) return;
  partner_id_ = view.partner;
  if (own_.standing() == OwnTicket::Standing::kHeld) return admit();
  if (view.partner == MemberId(0)) {
    if (view.raft.applied >= committed_at_start_) admit();  // Earlier, the WAL may add a partner.
    return;
  }
  if (is_heard_without_answers(view)) has_answer_ = true;
  ask();
  decide();
}

// Raft can work although this member cannot connect to its partner, as after a change of address.
bool Admission::is_heard_without_answers(const PairView& view) {
  const std::chrono::nanoseconds timeout = kAdmissionAnswerTimeout * member_.election_timeout;
  if (view.silence >= timeout) silent_at_ = member_.jobs.now();
  return member_.jobs.now() - view.silence - silent_at_ >= timeout;
}

void Admission::ask() {
  if (std::exchange(is_asking_, true)) return;
  partner_.ask({.to = partner_id_, .report = own_.report()},
               [this](const Result<WitnessReply>& reply) {
                 is_asking_ = false;
                 if (const auto& report = partner_.report()) return hear(*report);
                 if (!reply && !partner_.lacks_witness() && !partner_.denies_the_pair()) return;
                 has_answer_ = true;
                 report_.reset();
                 decide();
               });
}

void Admission::hear(const TicketReport& of_partner) {
  has_answer_ = true;
  report_ = of_partner;
  decide();
}

void Admission::decide() {
  if (!has_answer_ || own_.standing() == OwnTicket::Standing::kRolledBack) return;
  const TicketReport own = own_.report();
  const WinVerdict of_self =
      judge_win({member_.id, own, report_.value_or(TicketReport())}, winners_);
  if (of_self.is_lost) return own_.fence();
  if (is_admitted_) return;
  const WinVerdict of_partner =
      report_ ? judge_win({partner_id_, *report_, own}, winners_) : WinVerdict();
  if (of_partner.is_lost) return refuse();
  std::set<std::string> unread = of_self.unread;
  unread.insert(of_partner.unread.begin(), of_partner.unread.end());
  if (unread.empty()) return admit();
  if (!read_deadline_) read_deadline_ = member_.jobs.now() + kAdmissionReadTimeout;
  if (member_.jobs.now() < *read_deadline_) {
    for (const std::string& ticket : unread) read(ticket);
    return;
  }
  member_.site.logger.warn(
      "the witness's ticket is missing or cannot be read; skipping the check for a rollback",
      {{"ticket", *unread.begin()}});
  admit();
}

void Admission::refuse() {
  read_deadline_.reset();
  if (std::exchange(has_refused_, true)) return;
  member_.site.logger.error(
      "refusing the other member: it has won the witness's ticket, but its data directory is older",
      {{"remote-member-id", cluster::to_hex(partner_id_)}});
}

// A missing ticket counts as a failure, because a directory may be mounted late.
void Admission::read(const std::string& ticket) {
  if (!reading_.insert(ticket).second) return;
  storage_.read({ticket, {member_.id, partner_id_}},
                [this, ticket](const Result<ticket::Ticket>& found) {
                  reading_.erase(ticket);
                  if (!found || found->state == ticket::Ticket::State::kMissing) return;
                  if (winners_.size() == kMaxKnownWinners) winners_.clear();
                  winners_[ticket] = found->winner;
                  decide();
                });
}

void Admission::admit() {
  is_admitted_ = true;
  member_.set_ignores_partner(false);
}

}  // namespace etcd::policy
