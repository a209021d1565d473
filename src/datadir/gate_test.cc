#include "datadir/gate.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/new_folders.h"
#include "base/rng.h"
#include "base/testing/crash_fs.h"
#include "datadir/kept_files.h"
#include "datadir/moves.h"
#include "datadir/replace_db.h"

namespace etcd::datadir {
namespace {

// A member with the database "old", and the database "new" beside it.
struct TwoDbs {
  TwoDbs() {
    EXPECT_TRUE(base::make_durable_folder(disk, paths.snap) &&
                write_atomically(disk, paths.db, "old") &&
                write_atomically(disk, paths.new_db(), "new"));
  }

  Status replace(Cause cause, Containment containment, Consent consent = Consent::kNone) {
    TRY_ASSIGN(const Permit permit, judge_replacement(cause, containment, consent));
    return replace_db(disk, permit, {paths.db, paths.new_db(), kept, "a bad page"});
  }

  std::string fate_of_old_db() {
    if (disk.contents(paths.db) == "old") return "refuse";
    if (!disk.exists(kept + "/db")) return "discard";
    EXPECT_EQ(disk.contents(kept + "/db"), "old");
    EXPECT_TRUE(KeptFiles(disk, paths).remove_damaged_dbs());
    return disk.exists(kept + "/db") ? "keep" : "week";
  }

  base::CrashFs disk;
  const Paths paths{"/d"};
  const std::string kept = "/d/member/damaged/1";
};

// Lists the fates for a containment that is proven, unknown and refuted.
std::string fates_for(Cause cause, Consent consent) {
  std::string fates;
  for (const auto found : {Containment::kProven, Containment::kUnknown, Containment::kRefuted}) {
    TwoDbs member;
    const Status replaced = member.replace(cause, found, consent);
    EXPECT_EQ(member.disk.contents(member.paths.db), replaced ? "new" : "old");
    fates += (fates.empty() ? "" : " ") + member.fate_of_old_db();
  }
  return fates;
}

TEST(Gate, TreatsTheOldDbAsEachRowSays) {
  // The fates without consent, and with consent.
  const std::map<Cause, std::string> rows = {
      {Cause::kDefragmentation, "discard refuse refuse | discard refuse refuse"},
      {Cause::kLeaderSnapshot, "discard discard refuse | discard discard discard"},
      {Cause::kDamagedDb, "week keep refuse | week keep refuse"},
      {Cause::kRepairWithoutSpace, "discard discard refuse | discard discard refuse"},
      {Cause::kOutdatedDb, "keep keep refuse | keep keep refuse"},
      {Cause::kNewId, "keep keep refuse | keep keep keep"},
      {Cause::kRemoval, "keep refuse refuse | keep keep refuse"},
      {Cause::kRestore, "keep keep refuse | keep keep keep"},
      {Cause::kRecovery, "refuse refuse refuse | keep keep refuse"}};
  // One more number shows a cause that this test does not list yet.
  for (std::size_t number = 0; number <= rows.size(); ++number) {
    const auto cause = static_cast<Cause>(number);
    EXPECT_EQ(fates_for(cause, Consent::kNone) + " | " + fates_for(cause, Consent::kGiven),
              rows.contains(cause) ? rows.at(cause) : "refuse refuse refuse | refuse refuse refuse")
        << number;
  }
}

TEST(Gate, KeepsTheOldDbDespiteAPowerLossAtAnyStep) {
  bool is_replaced = false;
  for (std::uint64_t seed = 0; !is_replaced; ++seed) {
    TwoDbs member;
    member.disk.lose_power_at(member.disk.operations() + 1 + seed / 8);
    is_replaced = member.replace(Cause::kNewId, Containment::kUnknown).has_value();
    base::Rng rng(seed);
    member.disk.crash(base::survive_at_random(rng));
    if (member.fate_of_old_db() == "refuse") {
      ASSERT_FALSE(is_replaced);
      ASSERT_TRUE(member.replace(Cause::kNewId, Containment::kUnknown));
    }
    EXPECT_EQ(member.fate_of_old_db(), "keep") << seed;
  }
}

TEST(Gate, KeepsBothDbsOfTwoRepairsInOneSecond) {
  TwoDbs member;
  ASSERT_TRUE(member.replace(Cause::kOutdatedDb, Containment::kProven));
  ASSERT_TRUE(write_atomically(member.disk, member.paths.new_db(), "newer"));
  ASSERT_TRUE(member.replace(Cause::kDamagedDb, Containment::kProven));
  EXPECT_EQ(member.fate_of_old_db(), "keep");
  EXPECT_EQ(member.disk.contents(member.kept + "/db.2"), "new");
}

TEST(Gate, DropsTheReportOfAnInterruptedAttempt) {
  TwoDbs member;
  ASSERT_TRUE(base::make_durable_folder(member.disk, member.kept));
  ASSERT_TRUE(write_atomically(member.disk, member.kept + "/damage.txt", "a bad page"));
  ASSERT_TRUE(member.replace(Cause::kDamagedDb, Containment::kUnknown));
  EXPECT_EQ(member.fate_of_old_db(), "keep");
}

TEST(Gate, RemovesTheDbToMakeSpace) {
  TwoDbs member;
  const Permit permit = *judge_replacement(Cause::kRepairWithoutSpace, Containment::kUnknown);
  ASSERT_TRUE(replace_db(member.disk, permit, {.db = member.paths.db}));
  EXPECT_FALSE(member.disk.exists(member.paths.db));
  ASSERT_TRUE(member.replace(Cause::kDamagedDb, Containment::kProven));
  EXPECT_EQ(member.disk.list(member.paths.snap).value(), std::vector<std::string>{"db"});
  EXPECT_FALSE(member.disk.exists(member.kept));
}

}  // namespace
}  // namespace etcd::datadir
