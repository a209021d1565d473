// Admission: keeps two members from forming a quorum if one of them has lost a win, and with it the
// writes that it made alone. From its start, a member ignores its partner's raft messages until it
// has compared both members' reports with the storage.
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
  // A report may fence this member also after the admission: it may be a clone.
  void hear(const TicketReport& of_partner);

  bool is_admitted() const { return is_admitted_; }

 private:
  bool is_heard_without_answers(const PairView& view);
  void ask();
  void decide();
  void refuse();
  void read(const std::string& ticket);
  void admit();

  const RunningMember& member_;
  WitnessStorage& storage_;
  OwnTicket& own_;
  Partner partner_{member_};
  MemberId partner_id_;
  const LogIndex committed_at_start_{member_.board.committed.load()};
  bool has_answer_ = false;
  std::optional<TicketReport> report_;  // It is empty if the partner cannot report.
  TicketWinners winners_;
  std::set<std::string> reading_;
  std::chrono::nanoseconds silent_at_ = member_.jobs.now();
  std::optional<std::chrono::nanoseconds> read_deadline_;
  bool is_asking_ = false;
  bool has_refused_ = false;
  bool is_admitted_ = false;
};

}  // namespace etcd::policy
