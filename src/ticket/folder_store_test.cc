#include "ticket/folder_store.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"

namespace etcd::ticket {
namespace {

class FolderTickets : public ::testing::Test {
 protected:
  static constexpr MemberId kFirst{0xa};
  static constexpr MemberId kSecond{0xb};

  void SetUp() override {
    ASSERT_TRUE(disk_->make_directory("/tickets"));
    disk_->sync_all();
    ASSERT_TRUE(store_.create(name_));
  }
  Ticket read() { return store_.read(name_).value(); }
  std::vector<std::string> files() { return disk_->list("/tickets").value(); }

  const Name name_{std::string(32, '7'), {kFirst, kSecond}};
  const std::shared_ptr<base::CrashFs> disk_ = std::make_shared<base::CrashFs>();
  FolderStore store_{disk_, "/tickets"};
};

TEST_F(FolderTickets, LetsOnlyTheFirstSwapWin) {
  EXPECT_EQ(files(), std::vector{name_.text + ".open"});
  const Ticket open = read();
  ASSERT_TRUE(open.is_open());
  EXPECT_TRUE(store_.swap(name_, open.version, kSecond));
  EXPECT_EQ(store_.swap(name_, open.version, kFirst).error().code, Errc::kExists);
  EXPECT_TRUE(read().is_won_by(kSecond));
  EXPECT_EQ(files(), std::vector{name_.text + ".b"});
}

TEST_F(FolderTickets, LetsARecoveryOverwriteTheWinner) {
  ASSERT_TRUE(store_.swap(name_, "open", kFirst));
  EXPECT_TRUE(store_.swap(name_, read().version, kRecovery));
  EXPECT_TRUE(read().is_won_by(kRecovery));
  EXPECT_TRUE(store_.remove(name_));
  EXPECT_TRUE(files().empty());
}

TEST_F(FolderTickets, NamesNoWinningMemberIfARecoveryTakesAnOpenTicket) {
  ASSERT_TRUE(store_.swap(name_, "open", kRecovery));
  EXPECT_EQ(read().winning_member(), MemberId());
}

TEST_F(FolderTickets, KeepsTheWinningMemberWhereverARecoveryFails) {
  ASSERT_TRUE(store_.swap(name_, "open", kSecond));
  for (int failing = 0; !read().is_won_by(kRecovery); ++failing) {
    ASSERT_LT(failing, 10);
    int calls = 0;
    disk_->set_fault_rule([&](const base::FileOperation&) {
      return calls++ == failing ? std::optional(base::Fault{}) : std::nullopt;
    });
    (void)store_.swap(name_, "b", kRecovery);
    disk_->set_fault_rule({});
    EXPECT_EQ(read().winning_member(), kSecond);
  }
  disk_->crash(base::lose_all());
  EXPECT_EQ(files(), (std::vector{name_.text + ".ffffffffffffffff", name_.text + ".won-by-b"}));
}

TEST_F(FolderTickets, KeepsTheCounterInTheWinnersFile) {
  ASSERT_TRUE(store_.swap(name_, "open", kFirst));
  EXPECT_EQ(read().counter, 0U);
  ASSERT_TRUE(store_.advance(name_, read(), 199));
  disk_->crash(base::lose_all());
  EXPECT_EQ(files(), std::vector{name_.text + ".a"});
  EXPECT_EQ(disk_->contents("/tickets/" + name_.text + ".a"), "199 199\n");
  EXPECT_EQ(read().counter, 199U);
  ASSERT_TRUE(store_.advance(name_, read(), 7));  // A late write leaves a remainder in the file.
  EXPECT_EQ(read().counter, 7U);
}

TEST_F(FolderTickets, ReadsATornCounterAsNone) {
  ASSERT_TRUE(store_.swap(name_, "open", kFirst));
  for (const char* begun : {"2", "200", "200 2", "x"}) {
    ASSERT_TRUE(store_.advance(name_, read(), 199));
    const auto file = disk_->open("/tickets/" + name_.text + ".a", base::OpenMode::kReadWrite);
    ASSERT_TRUE(file.value()->pwrite(0, begun));
    EXPECT_TRUE(read().is_won_by(kFirst));
    EXPECT_EQ(read().counter, 0U) << begun;
  }
}

TEST_F(FolderTickets, AdvancesNeitherATakenNorARemovedTicket) {
  ASSERT_TRUE(store_.swap(name_, "open", kFirst));
  const Ticket won = read();
  ASSERT_TRUE(store_.advance(name_, won, 2));
  ASSERT_TRUE(store_.swap(name_, won.version, kRecovery));
  EXPECT_EQ(store_.advance(name_, won, 3).error().code, Errc::kExists);
  EXPECT_TRUE(read().is_won_by(kRecovery));
  EXPECT_EQ(read().counter, 2U);
  ASSERT_TRUE(store_.remove(name_));
  EXPECT_EQ(store_.advance(name_, won, 3).error().code, Errc::kExists);
  EXPECT_TRUE(files().empty());
}

TEST_F(FolderTickets, DoesNotSwapARemovedTicket) {
  EXPECT_TRUE(store_.remove(name_));
  EXPECT_TRUE(store_.remove(name_));
  EXPECT_EQ(store_.swap(name_, "open", kFirst).error().code, Errc::kExists);
  EXPECT_EQ(read().state, Ticket::State::kMissing);
}

TEST_F(FolderTickets, KeepsACreationAWinnerThatWasReadAndARemovalAfterAPowerLoss) {
  disk_->crash(base::lose_all());
  ASSERT_TRUE(store_.swap(name_, "open", kFirst));
  ASSERT_TRUE(read().is_won_by(kFirst));
  disk_->crash(base::lose_all());
  EXPECT_TRUE(read().is_won_by(kFirst));
  ASSERT_TRUE(store_.remove(name_));
  disk_->crash(base::lose_all());
  EXPECT_TRUE(files().empty());
}

TEST_F(FolderTickets, DoesNotMistakeAnUnreadableTicketForAMissingOne) {
  disk_->set_fault_rule([](const base::FileOperation& operation) {
    return operation.call == base::FileCall::kOpen ? std::optional(base::Fault{}) : std::nullopt;
  });
  EXPECT_FALSE(store_.read(name_));
}

TEST_F(FolderTickets, NeverMakesTheDirectory) {
  FolderStore unmounted(disk_, "/unmounted");
  EXPECT_FALSE(unmounted.create(name_));
  EXPECT_FALSE(unmounted.read(name_));
  EXPECT_FALSE(disk_->exists("/unmounted"));
}

TEST_F(FolderTickets, RejectsAVersionThatIsNotAnEndingOfItsFiles) {
  for (const char* version : {"", "\"etag\"", "open/../x"})
    EXPECT_EQ(store_.swap(name_, version, kFirst).error().code, Errc::kInvalid) << version;
}

TEST_F(FolderTickets, PassesTheTestOfTheStorageAndLeavesNoFile) {
  EXPECT_TRUE(check_conditions(store_, {std::string(32, '8'), name_.members}));
  EXPECT_EQ(files().size(), 1u);
}

}  // namespace
}  // namespace etcd::ticket
