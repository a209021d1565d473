#include "sim/pair_check.h"

#include <algorithm>

#include "policy/witness/witness.h"

namespace etcd::sim {

namespace {

const policy::Witness* witness_of(Member& member) {
  return member.is_up() ? member.managed_node().witness() : nullptr;
}

bool holds_ticket(Member& member) {
  const policy::Witness* const witness = witness_of(member);
  return witness != nullptr && witness->ticket().standing() == policy::OwnTicket::Standing::kHeld;
}

}  // namespace

std::string ticket_of(Member& member) {
  const policy::Witness* const witness = witness_of(member);
  return witness != nullptr && witness->ticket().note() ? witness->ticket().note()->ticket : "";
}

bool can_win(Member& member, const Tickets& tickets) {
  if (holds_ticket(member)) return true;
  const policy::Witness* const witness = witness_of(member);
  if (witness == nullptr || !witness->ticket().may_claim()) return false;
  const ticket::Ticket stored = tickets.peek(ticket_of(member));
  if (witness->ticket().note()->is_behind(stored)) return false;  // Its next read fences it.
  return stored.is_open() || stored.is_won_by(member.id());
}

bool is_paired(Member& member) {
  const policy::Witness* const witness = witness_of(member);
  return witness != nullptr && witness->status().state == policy::WitnessState::kPaired;
}

std::optional<std::string> PairCheck::see(const std::vector<std::unique_ptr<Member>>& members,
                                          const Tickets& tickets) {
  if (!has_fixed_voters_) return std::nullopt;
  std::vector<Member*> winners;
  for (const auto& member : members) {
    if (!member->is_up()) continue;
    const raft::RaftStatus status = member->raft_status();
    committed_ = std::max(committed_, status.committed);
    if (status.role == raft::Role::kLeader) led_term_ = std::max(led_term_, status.term);
    if (can_win(*member, tickets)) winners.push_back(member.get());
  }
  for (Member* const winner : winners) {
    const raft::RaftStatus status = winner->raft_status();
    if (status.last < committed_)
      return winner->name() + " can win its ticket, but lacks a committed entry";
    if (status.term < led_term_)
      return winner->name() + " can win its ticket, but has missed a leader's term";
  }
  if (winners.size() < 2) return std::nullopt;
  const bool is_shared = ticket_of(*winners[0]) == ticket_of(*winners[1]) &&
                         !holds_ticket(*winners[0]) && !holds_ticket(*winners[1]);
  if (is_shared) return std::nullopt;
  return "both members can become holders";
}

}  // namespace etcd::sim
