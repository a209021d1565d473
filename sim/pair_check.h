// PairCheck: a member that holds its ticket, or could win it, may become a quorum at any moment.
// So it must have all committed entries, its term must be the newest, and the other member must
// have no right to another ticket. These faults show long before a client could see their harm.
//
// Owner: the World.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/member.h"
#include "sim/tickets.h"

namespace etcd::sim {

// The ticket of a member that is up. It is empty if the member has no note.
std::string ticket_of(Member& member);
bool can_win(Member& member, const Tickets& tickets);
bool is_paired(Member& member);

class PairCheck {
 public:
  // Returns what is wrong.
  std::optional<std::string> see(const std::vector<std::unique_ptr<Member>>& members,
                                 const Tickets& tickets);
  // From here on, other quorums than those of the first pair may commit.
  void expect_other_voters() { has_fixed_voters_ = false; }

 private:
  bool has_fixed_voters_ = true;
  LogIndex committed_;
  Term led_term_;
};

}  // namespace etcd::sim
