#include "policy/witness/lost_win.h"

#include <vector>

#include "base/plant.h"

namespace etcd::policy {

namespace {

// A member syncs its claim before it wins a ticket. Its database has a ticket's barrier before the
// partner or the member itself accepts that ticket.
std::vector<std::string> tickets_not_won(const WinQuestion& question) {
  const TicketReport& own = question.of_member;
  const TicketReport& partner = question.of_partner;
  std::vector<std::string> tickets;
  if (own.is_cold) tickets.push_back(own.ticket);
  if (own.ticket != partner.ticket && own.committed < partner.barrier &&
      !PLANTED(witness_checks_only_its_own_ticket)) {
    tickets.push_back(partner.ticket);
  }
  std::erase(tickets, "");
  return tickets;
}

}  // namespace

WinVerdict judge_win(const WinQuestion& question, const TicketWinners& winners) {
  const TicketReport& partner = question.of_partner;
  WinVerdict verdict;
  for (const std::string& ticket : tickets_not_won(question)) {
    if (partner.has_lost && partner.ticket == ticket) return {.is_lost = true};
    const auto winner = winners.find(ticket);
    if (winner == winners.end()) {
      verdict.unread.insert(ticket);
    } else if (winner->second.member == question.member) {
      return {.is_lost = true};
    }
  }
  const TicketReport& own = question.of_member;
  if (own.counter == 0 || own.ticket.empty()) return verdict;
  const auto winner = winners.find(own.ticket);
  if (winner == winners.end()) {
    verdict.unread.insert(own.ticket);
  } else if (winner->second.member == question.member && winner->second.counter > own.counter) {
    return {.is_lost = true};
  }
  return verdict;
}

}  // namespace etcd::policy
