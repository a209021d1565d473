// Tests the policies that the caretaker owns, on a running node.
#include "policy/caretaker.h"

#include <gtest/gtest.h>

#include "apply/digest.h"
#include "policy/testing/scripted_member.h"

namespace etcd::policy {
namespace caretaker_test {

using std::chrono::seconds;

struct TendedMember : testing::ScriptedMember {
  // A round of a repair takes up to 2.5 s.
  void meet(const node::Fault& fault) {
    caretaker.begin();
    running.node.integrity().report(fault);
    pass(seconds(3));
  }
  bool has_left() { return restarts > 0 || stored_note().pending; }

  const RunningMember& running = run();
  Caretaker caretaker{running};
};

TEST(Caretaker, PausesAfterItHasRejectedADb) {
  for (const bool has_same_keys : {false, true}) {
    SCOPED_TRACE(has_same_keys);
    TendedMember member;
    member.meet({.detail = "a bad page"});
    std::vector<raft::Entry> other = member.entries;
    other.back() = TendedMember::put_at(LogIndex(7), has_same_keys ? "7" : "other");
    other.back().term = Term(3);
    ASSERT_EQ(member.send_db(member.caretaker.intake(), other).has_value(), has_same_keys);
    member.pass(seconds(4));
    EXPECT_EQ(member.db_requests.size(), 1U);
    EXPECT_FALSE(member.has_left() || member.disk.exists(member.paths.new_db()));
    member.pass(seconds(4));
    member.entries.pop_back();
    ASSERT_TRUE(member.send_db(member.caretaker.intake(), member.entries));
    member.pass(seconds(1));
    EXPECT_TRUE(member.stored_note().pending.value().is_proven);
  }
}

TEST(Caretaker, LeavesWithoutSpaceForASecondDbOnlyIfAMajorityHasItsDigest) {
  TendedMember member;
  member.options.free_bytes = [](const std::string&) { return 0U; };
  member.meet({.detail = "a bad page"});
  EXPECT_FALSE(member.has_left());
  for (auto& [url, peer] : member.peers) {
    peer.digest_version = apply::kDigestVersion;
    peer.digests = member.running.board.digests.list();
  }
  member.pass(seconds(3));
  EXPECT_TRUE(member.has_left() && member.db_requests.empty());
}

TEST(Caretaker, BeginsNoRepairThatIsNotAllowed) {
  struct Obstacle {
    bool stops_fatal_repair;
    std::function<void(TendedMember&, RepairNote&)> prepare;
  };
  const std::vector<Obstacle> obstacles = {
      {true, [](TendedMember& one, RepairNote&) { one.options.is_enabled = false; }},
      {true, [](TendedMember& one,
                RepairNote& note) { note.repaired_s.assign(3, unix_seconds(one.clock())); }},
      {true,
       [](TendedMember& one, RepairNote&) {
         one.running.node.integrity().report(
             {.kind = node::Fault::Kind::kDifferentState, .detail = {}});
       }},
      {false,
       [](TendedMember& one, RepairNote& note) { note.failed_s = unix_seconds(one.clock()); }},
      {false, [](TendedMember& one, RepairNote&) { one.peers.erase("http://c"); }}};
  for (const Obstacle& obstacle : obstacles) {
    for (const bool is_fatal : {false, true}) {
      SCOPED_TRACE(&obstacle - obstacles.data());
      TendedMember member;
      RepairNote note;
      obstacle.prepare(member, note);
      ASSERT_TRUE(write_note(member.disk, member.paths.data, note));
      member.meet({.detail = "a bad page", .is_fatal = is_fatal});
      EXPECT_EQ(member.has_left(), is_fatal && !obstacle.stops_fatal_repair);
      EXPECT_TRUE(member.db_requests.empty());
    }
  }
}

TEST(Caretaker, StoresTheFenceOnceTheDiskHasSpace) {
  TendedMember member;
  member.fail_calls(base::FileCall::kWrite, member.paths.repair_note(), Errc::kNoSpace);
  member.meet({.kind = node::Fault::Kind::kDifferentState, .detail = {}});
  member.pass(seconds(2));
  EXPECT_FALSE(member.stored_note().has_fence());
  member.disk.set_fault_rule({});
  member.pass(seconds(2));
  EXPECT_TRUE(member.stored_note().fences(member.ids.member));
}

TEST(Caretaker, RemovesTheReplicaMarkerOfAVoter) {
  TendedMember member;
  ASSERT_TRUE(datadir::write_atomically(member.disk, member.paths.replica_marker(), ""));
  member.caretaker.begin();
  member.pass(seconds(1));
  EXPECT_FALSE(member.disk.exists(member.paths.replica_marker()));
}

TEST(Caretaker, RejectsAnExpectedRemovalIfTheClusterLacksItsWrites) {
  for (const bool lacks_writes : {false, true}) {
    TendedMember member;
    member.options.join = {"http://b"};
    member.options.expects_removals = true;
    std::erase_if(member.members, [&](auto& one) { return one.id == member.ids.member; });
    member.pages = {
        {"/members", {200, cluster::member_list_json(member.members), member.ids.cluster}},
        {"/version", {200, R"({"etcdcluster":"3.7.0"})"}},
        {"/members/hashkv",
         {400, lacks_writes ? "mvcc: required revision is a future revision"
                            : "mvcc: required revision has been compacted"}}};
    std::optional<bool> is_confirmed;
    member.caretaker.on_removed([&](bool answer) { is_confirmed = answer; });
    member.pass(seconds(1));
    EXPECT_EQ(is_confirmed, !lacks_writes);
    EXPECT_EQ(member.has_left(), !lacks_writes);
  }
}

}  // namespace caretaker_test
}  // namespace etcd::policy
