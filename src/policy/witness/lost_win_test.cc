#include "policy/witness/lost_win.h"

#include <gtest/gtest.h>

#include "ticket/store.h"

namespace etcd::policy {
namespace lost_win_test {

constexpr MemberId kHolder(1);
constexpr MemberId kLoser(2);

// The loser has paired with the ticket "new" at index 10, and has committed more since.
WinVerdict judge(const TicketReport& holder, const TicketWinners& winners) {
  const TicketReport loser{.ticket = "new", .barrier = LogIndex(10), .committed = LogIndex(50)};
  return judge_win({kHolder, holder, loser}, winners);
}

TEST(LostWin, FindsAWinWithoutAClaim) {
  const TicketReport image{.ticket = "new", .committed = LogIndex(50), .is_cold = true};
  EXPECT_TRUE(judge(image, {}).unread.contains("new"));
  EXPECT_TRUE(judge(image, {{"new", {kHolder}}}).is_lost);
  for (const MemberId winner : {MemberId(), kLoser, ticket::kRecovery})
    EXPECT_EQ(judge(image, {{"new", {winner}}}), WinVerdict());
}

TEST(LostWin, FindsAnImageFromBeforeThePairing) {
  for (const char* ticket : {"old", ""}) {
    const TicketReport image{.ticket = ticket, .committed = LogIndex(9), .is_cold = true};
    EXPECT_TRUE(judge(image, {}).unread.contains("new"));
    EXPECT_TRUE(judge(image, {{"new", {kHolder}}}).is_lost);
    EXPECT_FALSE(judge(image, {{"new", {kLoser}}}).is_lost);
  }
}

TEST(LostWin, FindsAClaimThatIsBehindTheCounter) {
  const TicketReport image{.ticket = "new", .committed = LogIndex(50), .counter = 5};
  EXPECT_TRUE(judge(image, {}).unread.contains("new"));
  EXPECT_TRUE(judge(image, {{"new", {kHolder, 6}}}).is_lost);
  for (const TicketWinner winner : {TicketWinner{kHolder, 5}, {kHolder, 0}, {kLoser, 6}})
    EXPECT_EQ(judge(image, {{"new", winner}}), WinVerdict());
}

TEST(LostWin, SparesAWinnerWhoseNoteWasReplacedOrDeleted) {
  for (const char* ticket : {"new", "newer", ""})
    EXPECT_EQ(judge({.ticket = ticket, .committed = LogIndex(10)}, {{"new", {kHolder}}}),
              WinVerdict());
}

TEST(LostWin, BelievesThePartnerOnlyAboutItsOwnTicket) {
  const TicketReport cold{.ticket = "new", .is_cold = true};
  EXPECT_TRUE(judge_win({kHolder, cold, {.ticket = "new", .has_lost = true}}, {}).is_lost);
  EXPECT_FALSE(judge_win({kHolder, cold, {.ticket = "old", .has_lost = true}}, {}).is_lost);
}

}  // namespace lost_win_test
}  // namespace etcd::policy
