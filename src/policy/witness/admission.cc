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
  ignore_partner();
}

void Admission::step(const PairView& view) {
  if (own_.standing() == OwnTicket::Standing::kRolledBack) return;
  partner_id_ = view.partner;
  const bool was_silent =
      std::exchange(is_silent_, view.is_gone || view.silence >= member_.election_timeout);
  if (was_silent && !is_silent_) is_asking_ = false;  // The last question is probably lost.
  if (own_.standing() == OwnTicket::Standing::kHeld) return admit();
  if (view.partner == MemberId(0)) {
    if (view.raft.applied >= committed_at_start_) admit();  // Earlier, the WAL may add a partner.
    return;
  }
  if (is_admitted_) {
    if (!is_silent_ || !answers_with_reports_) return;
    // A partner that has won may return from an old disk before a question has had time to fail.
    own_.report().has_lost ? miss_answer() : ask();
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
  partner_.ask({.to = partner_id_, .report = own_.report()}, [this](const Result<WitnessReply>&) {
    is_asking_ = false;
    hear_answer(partner_);
  });
}

void Admission::hear_answer(const Partner& asked) {
  if (partner_id_ == MemberId(0)) return;  // The voters have changed since the question.
  if (!asked.reply() && !asked.lacks_witness() && !asked.denies_the_pair()) return miss_answer();
  const std::optional<TicketReport>& report = asked.report();
  answers_with_reports_ = report.has_value();
  if (report && needs_new_check(*report)) reopen();
  has_answer_ = true;
  report_ = report;
  word_ = asked.reply() ? asked.reply()->word : "";
  decide();
}

// A partner that is out of reach may win, and return from an old disk. A partner that this member
// can never ask is not checked repeatedly, because the pauses could prevent every election.
void Admission::miss_answer() {
  if (is_admitted_ && !is_silent_) return;
  if (std::exchange(answers_with_reports_, false)) reopen();
}

// A question may come from a clone, or from a process that has exited, so an answer counts more.
void Admission::hear_question(const TicketReport& of_partner) {
  if (own_.standing() == OwnTicket::Standing::kRolledBack) return;
  if (judge_win({member_.id, own_.report(), of_partner}, winners_).is_lost) return own_.fence();
  if (is_admitted_ || answers_with_reports_) return;
  has_answer_ = true;
  report_ = of_partner;
  word_.clear();
  decide();
}

// A member that was paused has missed the partner's absence, and sees only that the report has
// changed. Each doubt is checked once, so that a failing storage causes only one delay.
bool Admission::needs_new_check(const TicketReport& of_partner) const {
  const WinVerdict verdict = judge_win({partner_id_, of_partner, own_.report()}, {});
  const bool is_known = report_ && report_->ticket == of_partner.ticket &&
                        report_->is_cold == of_partner.is_cold &&
                        report_->counter == of_partner.counter;
  return verdict.is_lost || (!verdict.unread.empty() && !is_known);
}

void Admission::reopen() {
  if (!is_admitted_ || own_.standing() == OwnTicket::Standing::kHeld) return;
  is_admitted_ = is_first_check_ = has_answer_ = has_refused_ = false;
  report_.reset();
  winners_.clear();
  read_deadline_.reset();
  refused_at_.reset();
  silent_at_ = member_.jobs.now();
  ignore_partner();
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
  std::set<std::string> unread = of_partner.unread;
  if (is_first_check_) unread.insert(of_self.unread.begin(), of_self.unread.end());
  // The same word means the same process, whose disk cannot have been rolled back meanwhile.
  if (unread.empty() || (!word_.empty() && word_ == skipped_word_)) return admit();
  if (!read_deadline_) read_deadline_ = member_.jobs.now() + kAdmissionReadTimeout;
  if (member_.jobs.now() < *read_deadline_) {
    for (const std::string& ticket : unread) read(ticket);
    return;
  }
  member_.site.logger.warn(
      "the witness's ticket is missing or cannot be read; skipping the check for a rollback",
      {{"ticket", *unread.begin()}});
  skipped_word_ = word_;
  admit();
}

// A sound holder may have advanced its counter since its report. Its next answer shows that, so the
// message waits.
void Admission::refuse() {
  read_deadline_.reset();
  if (!refused_at_) refused_at_ = member_.jobs.now();
  if (report_->counter != 0 && member_.jobs.now() - *refused_at_ < member_.election_timeout) return;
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
                  winners_[ticket] = {found->winning_member(), found->counter};
                  decide();
                });
}

void Admission::ignore_partner() const {
  member_.set_ignores_partner(!PLANTED(witness_votes_before_its_check));
}

void Admission::admit() {
  if (!std::exchange(is_admitted_, true)) member_.set_ignores_partner(false);
}

}  // namespace etcd::policy
