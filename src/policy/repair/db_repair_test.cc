#include "policy/repair/db_repair.h"

#include <gtest/gtest.h>

#include "policy/repair/consent.h"
#include "policy/testing/scripted_member.h"

namespace etcd::policy {
namespace {

// A start with a damaged database, and a WAL that cannot rebuild it.
struct DamagedStart : testing::ScriptedMember {
  DamagedStart() {
    save_snapshot(1);
    note.take_ids(ids);
    note.begin(RepairKind::kNewDb, {.detail = "a bad page", .is_fatal = true}, 1);
  }

  Status step(std::chrono::seconds waited = {}) {
    if (has_sound_log) repair.use_log(MemberLog::read(disk, start).value());
    std::vector<node::PeerProbe> probes;
    for (const auto& [url, state] : peers) {
      probes.push_back({.url = url,
                        .has_answered = true,
                        .state = state,
                        .cluster = ids.cluster,
                        .members = members,
                        .is_current = true});
    }
    return repair.step({.probes = probes, .is_alone = peers.empty(), .waited = waited});
  }
  bool has_old_db() { return disk.exists(paths.db) && disk.contents(paths.db) == old_db; }

  const std::string old_db = disk.contents(paths.db);
  bool has_sound_log = true;
  RepairNote note;
  DbIntake intake{disk, start, clock()};
  DbRepair repair{site(), note, intake, ask, [](const std::string&) {}};
};

struct DamagedStartCase {
  std::string expected;
  std::function<void(DamagedStart&)> prepare;
};

TEST(DbRepair, AsksTheLeaderFirstAndKeepsTheOldDbForGood) {
  DamagedStart member;
  EXPECT_EQ(member.send_db(member.intake, member.entries).error().code, Errc::kExists);
  member.peers["http://c"].leader = member.peers["http://c"].member;
  ASSERT_TRUE(member.step() && member.step() && member.step());
  EXPECT_EQ(member.db_requests, (std::vector<std::string>{"http://c", "http://b", "http://c"}));
  ASSERT_TRUE(member.send_db(member.intake, member.entries) && member.repair.take_received_db());
  EXPECT_FALSE(member.stored_note().pending || member.has_old_db());
  const auto kept = datadir::KeptFiles(member.disk, member.paths).kept_for_good();
  EXPECT_TRUE(member.disk.contents(kept.at(0) + "/db") == member.old_db);
}

TEST(DbRepair, DiscardsAReceivedDbThatContradictsTheWal) {
  DamagedStart member;
  member.entries.back().term = Term(3);
  ASSERT_TRUE(member.step() && member.send_db(member.intake, member.entries));
  ASSERT_TRUE(member.repair.take_received_db());
  EXPECT_TRUE(member.note.pending && member.has_old_db());
  EXPECT_FALSE(member.disk.exists(member.paths.new_db()));
}

TEST(DbRepair, DeletesADbForSpaceOnlyAsTheLastResortOfASoundQuorum) {
  const std::string earlier = "/one.etcd/member/damaged/0";
  const std::vector<DamagedStartCase> cases = {
      {"deleted", [](DamagedStart&) {}},
      {"kept", [](DamagedStart& one) { one.peers.erase("http://c"); }},
      {"deleted",
       [](DamagedStart& one) {
         one.peers.erase("http://c");
         one.peers["http://b"].is_alone = true;
       }},
      {"kept",
       [](DamagedStart& one) { one.peers["http://c"].condition = node::Condition::kDamaged; }},
      {"kept", [](DamagedStart& one) { one.note.pending->fault.finder = node::Finder::kOutdated; }},
      {"kept", [&](DamagedStart& one) {
         ASSERT_TRUE(one.disk.make_directories(earlier) &&
                     datadir::write_atomically(one.disk, earlier + "/damage.txt", ""));
       }}};
  for (const auto& [expected, prepare] : cases) {
    for (const base::FileCall call : {base::FileCall::kCreate, base::FileCall::kWrite}) {
      DamagedStart member;
      prepare(member);
      ASSERT_TRUE(member.step());
      member.fail_calls(call, data_files::kReceptionPrefix, Errc::kNoSpace);
      ASSERT_EQ(member.send_db(member.intake, member.entries).error().code, Errc::kNoSpace);
      ASSERT_TRUE(member.repair.take_received_db());
      EXPECT_EQ(member.has_old_db() ? "kept" : "deleted", expected);
      EXPECT_TRUE(member.has_old_db() || member.stored_note().pending);
      EXPECT_FALSE(member.disk.exists(earlier));
    }
  }
}

TEST(DbRepair, GivesUpWithoutChangingTheDb) {
  const std::vector<DamagedStartCase> cases = {
      {"does not lead to the state", [](DamagedStart& one) { one.peers.clear(); }},
      {"does not list this member",
       [](DamagedStart& one) {
         std::erase_if(one.members, [&](auto& listed) { return listed.id == one.ids.member; });
       }},
      {"lacks entries",
       [](DamagedStart& one) {
         node::MemberState& leader = one.peers["http://b"];
         leader.leader = leader.member;
         leader.last_index = LogIndex(6);
       }},
      {"with --join", [](DamagedStart& one) { one.has_sound_log = false; }},
      {"its WAL is damaged too; for a last copy",
       [](DamagedStart& one) {
         one.has_sound_log = false;
         one.options.join = {"http://b"};
         one.peers.clear();
       }},
      {"of free space", [](DamagedStart& one) {
         one.has_sound_log = false;
         one.options.join = {"http://b"};
         one.options.free_bytes = [](const std::string&) { return 0U; };
       }}};
  for (const auto& [expected, prepare] : cases) {
    DamagedStart member;
    prepare(member);
    const Status stepped = member.step();
    ASSERT_FALSE(stepped) << expected;
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, expected, stepped.error().detail);
    EXPECT_TRUE(member.has_old_db() && member.db_requests.empty() && member.note.retired.empty());
  }
}

TEST(DbRepair, RunsWithMinorDamageAfterAMinuteWithoutASource) {
  DamagedStart member;
  member.note.pending->fault.is_fatal = false;
  ASSERT_TRUE(member.step(std::chrono::seconds(59)) && member.note.pending);
  ASSERT_TRUE(member.step(std::chrono::seconds(60)));
  EXPECT_TRUE(!member.note.pending && member.repair.known_fault() && member.has_old_db());
}

TEST(DbRepair, LeavesALoneMemberToALossyRepair) {
  DamagedStart member;
  member.peers.clear();
  member.options.is_lossy = true;
  ASSERT_TRUE(member.step());
  EXPECT_EQ(member.note.pending.value().kind, RepairKind::kNewMember);
  EXPECT_TRUE(member.has_old_db());
}

TEST(DbRepair, RecordsInTheWalHowFarTheNewDbIsAhead) {
  DamagedStart member;
  ASSERT_TRUE(member.step() && member.send_db(member.intake, member.entries));
  ASSERT_TRUE(member.repair.take_received_db());
  const wal::Snapshot snapshot = MemberLog::read(member.disk, member.start).value().snapshot;
  EXPECT_EQ(snapshot.index, LogIndex(6));
  EXPECT_EQ(snapshot.db_index, LogIndex(7));
}

TEST(DbRepair, FailsAndKeepsTheOldDbIfItCannotWriteTheNote) {
  DamagedStart member;
  ASSERT_TRUE(member.step() && member.send_db(member.intake, member.entries));
  member.fail_calls(base::FileCall::kWrite, member.paths.repair_note());
  const Status taken = member.repair.take_received_db();
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().code, Errc::kIo);
  EXPECT_TRUE(member.note.pending && member.has_old_db());
}

TEST(DbRepair, TriesTheArchiveOnceWhileItWaitsForASource) {
  DamagedStart member;
  for (auto& [url, peer] : member.peers) peer.condition = node::Condition::kDamaged;
  int attempts = 0;
  member.options.write_db_from_archive = [&](const std::string&, std::mutex&) -> Result<LogIndex> {
    ++attempts;
    return fail(Errc::kNotExist);
  };
  ASSERT_TRUE(member.step(std::chrono::seconds(5)) && member.step(std::chrono::seconds(6)));
  EXPECT_EQ(attempts, 1);
  EXPECT_TRUE(member.note.pending && member.has_old_db());
}

TEST(DbRepair, UsesTheArchiveIfThePeersHaveAnotherHistory) {
  DamagedStart member;
  std::erase_if(member.members, [&](auto& listed) { return listed.id == member.ids.member; });
  member.options.write_db_from_archive = [&](const std::string& path, std::mutex&) {
    EXPECT_TRUE(datadir::write_atomically(member.disk, path, member.db_after(member.entries)));
    return LogIndex(7);
  };
  ASSERT_TRUE(member.step());
  EXPECT_FALSE(member.note.pending || member.has_old_db());
  EXPECT_TRUE(member.db_requests.empty());
}

TEST(DbIntake, RefusesASecondDbUntilTheFirstTransferHasEnded) {
  DamagedStart member;
  member.intake.expect();
  auto first =
      member.intake.begin_receiving({.conf_state = {}, .index = LogIndex(7), .term = Term(2)});
  ASSERT_TRUE(first);
  const Status second = member.send_db(member.intake, member.entries);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::kExists);
  EXPECT_TRUE((*first)->write("the start of a file"));
  first->reset();
  EXPECT_TRUE(member.send_db(member.intake, member.entries));
}

TEST(RepairTask, KeepsAConsentThatArrivesDuringAStart) {
  testing::ScriptedMember member;
  const auto recovery = node::recover(member.disk, member.start, base::null_logger());
  ASSERT_TRUE(give_consent(member.disk, member.paths.data, 1));
  EXPECT_FALSE(close_repair(member.site(), recovery.value()));
  EXPECT_TRUE(member.stored_note().has_consent());
}

}  // namespace
}  // namespace etcd::policy
