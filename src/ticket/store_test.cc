#include "ticket/store.h"

#include <gtest/gtest.h>

namespace etcd::ticket {
namespace store_test {

constexpr MemberId kOne(1);
constexpr MemberId kTwo(2);

enum class Flaw : std::uint8_t {
  kNone,
  kLosesCreations,
  kLosesSwaps,
  kLosesReplies,
  kReadsStaleData,
  kIgnoresTheCondition,
  kWritesDespiteARejection,
  kSwapsAMissingTicket,
};

// It keeps one ticket in memory.
class FlawedStore : public Store {
 public:
  explicit FlawedStore(Flaw flaw) : flaw_(flaw) {}

  Status create(const Name&) override {
    if (flaw_ != Flaw::kLosesCreations) ticket = open_;
    return {};
  }
  Result<Ticket> read(const Name&) override {
    return flaw_ == Flaw::kReadsStaleData ? open_ : ticket;
  }
  Status swap(const Name&, const std::string& version, MemberId winner) override {
    if (flaw_ == Flaw::kLosesSwaps) return fail(Errc::kIo, "the request is lost");
    const bool is_missing = ticket.state == Ticket::State::kMissing;
    const bool accepts =
        version == ticket.version ||
        flaw_ == (is_missing ? Flaw::kSwapsAMissingTicket : Flaw::kIgnoresTheCondition);
    if (accepts || flaw_ == Flaw::kWritesDespiteARejection)
      ticket = {Ticket::State::kWon, winner, "won"};
    if (!accepts) return fail(Errc::kExists);
    if (flaw_ == Flaw::kLosesReplies) return fail(Errc::kIo, "the reply is lost");
    return {};
  }
  Status advance(const Name&, const Ticket&, std::uint64_t) override { return fail(Errc::kIo); }
  Status remove(const Name&) override {
    ticket = {};
    return {};
  }

  Ticket ticket;

 private:
  const Flaw flaw_;
  const Ticket open_{.state = Ticket::State::kOpen, .version = "open"};
};

Name any_name() {
  return {std::string(32, 'a'), {kOne, kTwo}};
}

TEST(TicketNames, HaveThirtyTwoLowerCaseHexDigits) {
  std::uint64_t next = 0xab;
  const std::string name = draw_name([&] { return next++; });
  EXPECT_EQ(name, "00000000000000ab00000000000000ac");
  EXPECT_TRUE(is_name(name));
  for (const std::string& other :
       {name + "0", name.substr(1), "A" + name.substr(1), "../" + name.substr(3)})
    EXPECT_FALSE(is_name(other)) << other;
}

TEST(TryToWin, ShowsTheWinnerToBothMembers) {
  FlawedStore store(Flaw::kNone);
  ASSERT_TRUE(store.create(any_name()));
  const Attempt first = try_to_win(store, any_name(), "open", kTwo).value();
  const Attempt second = try_to_win(store, any_name(), "open", kOne).value();
  EXPECT_TRUE(first.is_accepted && first.ticket.is_won_by(kTwo));
  EXPECT_TRUE(!second.is_accepted && second.ticket.is_won_by(kTwo));
}

TEST(TryToWin, FindsItsWinAfterALostReply) {
  FlawedStore store(Flaw::kLosesReplies);
  ASSERT_TRUE(store.create(any_name()));
  const Attempt attempt = try_to_win(store, any_name(), "open", kOne).value();
  EXPECT_FALSE(attempt.is_accepted);
  EXPECT_TRUE(attempt.ticket.is_won_by(kOne));
}

TEST(TryToWin, FailsWhileALostSwapMayStillArrive) {
  FlawedStore store(Flaw::kLosesSwaps);
  ASSERT_TRUE(store.create(any_name()));
  const Result<Attempt> attempt = try_to_win(store, any_name(), "open", kOne);
  ASSERT_FALSE(attempt);
  EXPECT_EQ(attempt.error().detail, "the request is lost");
}

TEST(CheckConditions, AcceptsASoundStorageEvenIfRepliesGetLost) {
  for (const Flaw flaw : {Flaw::kNone, Flaw::kLosesReplies}) {
    FlawedStore store(flaw);
    EXPECT_TRUE(check_conditions(store, any_name()));
    EXPECT_EQ(store.ticket.state, Ticket::State::kMissing);
  }
}

TEST(CheckConditions, NamesEachFlawAndRemovesItsTicket) {
  const auto expect_error = [](Flaw flaw, Errc code, const char* reason) {
    SCOPED_TRACE(reason);
    FlawedStore store(flaw);
    const Status checked = check_conditions(store, any_name());
    ASSERT_FALSE(checked);
    EXPECT_EQ(checked.error().code, code);
    EXPECT_NE(checked.error().detail.find(reason), std::string::npos) << checked.error().detail;
    EXPECT_EQ(store.ticket.state, Ticket::State::kMissing);
  };
  expect_error(Flaw::kIgnoresTheCondition, Errc::kUnsupported, "ignores the condition");
  expect_error(Flaw::kWritesDespiteARejection, Errc::kUnsupported, "ignores the condition");
  expect_error(Flaw::kSwapsAMissingTicket, Errc::kUnsupported, "of a missing object");
  expect_error(Flaw::kReadsStaleData, Errc::kUnsupported, "a read does not show");
  // An outage does not prove that the storage is unfit.
  expect_error(Flaw::kLosesCreations, Errc::kIo, "cannot be read at once");
  expect_error(Flaw::kLosesSwaps, Errc::kIo, "the request is lost");
}

}  // namespace store_test
}  // namespace etcd::ticket
