// Admission: keeps two members from forming a quorum if one of them has lost a win, and with it the
// writes that it made alone. From its start, a member ignores its partner's raft messages until it
// has compared both members' reports with the storage. Unless it holds, it checks the partner again
// when the partner was out of reach, or answers with a report that may show a lost win.
//
// Only a proof keeps the members apart. A storage that fails, or a partner that cannot report,
// merely delays the admission.
// Owner: Witness. All functions but the constructor run as jobs.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "policy/witness/lost_win.h"
#include "policy/witness/own_ticket.h"
#include "policy/witness/partner.h"

namespace etcd::policy {

class Admission {
 public:
  // It must run before the node receives a message.
  Admission(const RunningMember& member, WitnessStorage& storage, OwnTicket& own);

  void step(const PairView& view);
  // Both may fence this member also after the admission: it may be a clone.
  void hear_question(const TicketReport& of_partner);
  void hear_answer(const Partner& asked);  // Call it also if the question has failed.

  bool is_admitted() const { return is_admitted_; }

 private:
  bool is_heard_without_answers(const PairView& view);
  void ask();
  void miss_answer();
  bool needs_new_check(const TicketReport& of_partner) const;
  void reopen();
  void decide();
  void refuse();
  void read(const std::string& ticket);
  void ignore_partner() const;
  void admit();

  const RunningMember& member_;
  WitnessStorage& storage_;
  OwnTicket& own_;
  Partner partner_{member_};
  MemberId partner_id_;
  const LogIndex committed_at_start_{member_.board.committed.load()};
  bool has_answer_ = false;
  std::optional<TicketReport> report_;  // It is empty if the partner cannot report.
  std::string word_;                    // The partner's word, if it came with `report_`.
  std::string skipped_word_;            // The word when a check was last skipped.
  TicketWinners winners_;
  std::set<std::string> reading_;
  std::chrono::nanoseconds silent_at_ = member_.jobs.now();
  std::optional<std::chrono::nanoseconds> read_deadline_;
  std::optional<std::chrono::nanoseconds> refused_at_;
  bool is_silent_ = false;  // The partner's raft messages have stopped.
  bool answers_with_reports_ = false;
  bool is_first_check_ = true;  // This member's own disk cannot be rolled back while it runs.
  bool is_asking_ = false;
  bool has_refused_ = false;
  bool is_admitted_ = false;
};

}  // namespace etcd::policy
