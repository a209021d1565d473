// Decides whether a member's data is older than a win of that member, or than the counter that the
// member has advanced since. Pure.
//
// A lost win leads to a fence, so it needs a proof. A missing or void note is not a proof.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "base/ids.h"
#include "policy/witness/messages.h"

namespace etcd::policy {

struct TicketWinner {
  MemberId member = {};  // It is 0 if no member has won.
  std::uint64_t counter = 0;
};
// The tickets that were found in the storage.
using TicketWinners = std::map<std::string, TicketWinner, std::less<>>;

struct WinQuestion {
  MemberId member;
  TicketReport of_member;  // It must be at least as recent as the partner's report.
  TicketReport of_partner;
};

struct WinVerdict {
  bool is_lost = false;
  std::set<std::string> unread = {};  // These tickets could still prove the loss.

  friend bool operator==(const WinVerdict&, const WinVerdict&) = default;
};

WinVerdict judge_win(const WinQuestion& question, const TicketWinners& winners);

}  // namespace etcd::policy
