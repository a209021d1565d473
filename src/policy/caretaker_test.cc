// Tests the policies that the caretaker owns, on a running node.
#include "policy/caretaker.h"

#include <gtest/gtest.h>

#include "apply/digest.h"
#include "policy/repair/consent.h"
#include "policy/testing/scripted_member.h"
#include "policy/testing/witness_rig.h"
#include "raft/codec.h"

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
  // The peers answer with this member's HashKV.
  void share_own_hash() {
    running.node.hash_kv(Revision(0), 0, [this](const Result<node::HashKvResult>& own) {
      pages["/members/hashkv"] = {
          200, R"({"header":{"revision":5},"compact_revision":-1,"hash_revision":5,"hash":)" +
                   std::to_string(own.value().hash) + "}"};
    });
    pass(seconds(1));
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

TEST(Caretaker, NamesTheLimitThatPreventsAFatalRepair) {
  TendedMember member;
  RepairNote note;
  note.repaired_s.assign(3, unix_seconds(member.clock()));
  ASSERT_TRUE(write_note(member.disk, member.paths.data, note));
  member.meet({.detail = "a bad page", .is_fatal = true});
  EXPECT_TRUE(member.logged.has("too many repairs"));
}

TEST(Caretaker, StoresTheFenceOnceTheDiskHasSpace) {
  TendedMember member;
  member.fail_calls(base::FileCall::kWrite, member.paths.repair_note(), Errc::kNoSpace);
  member.meet({.kind = node::Fault::Kind::kDifferentState, .detail = {}});
  member.pass(seconds(2));
  EXPECT_FALSE(member.stored_note().has_fence());
  EXPECT_EQ(member.logged.count("failed to store the fence"), 1U);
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

TEST(Caretaker, StaysRemovedUnlessItsOwnRepairHasReplacedIt) {
  for (const std::string successor : {"none", "added", "connected", "silent"}) {
    SCOPED_TRACE(successor);
    TendedMember member;
    member.options.join = {"http://b"};
    const auto own = std::ranges::find(member.members, member.ids.member, &cluster::Member::id);
    member.options.peer_urls = own->peer_urls;
    own->id = MemberId(0xf);
    own->client_urls.assign(successor == "added" ? 0 : 1, "http://a:1");
    if (successor == "none") member.members.erase(own);
    if (successor == "connected") member.peers["http://b"].connected = {MemberId(0xf)};
    member.pages = {
        {"/members", {200, cluster::member_list_json(member.members), member.ids.cluster}},
        {"/version", {200, R"({"etcdcluster":"3.7.0"})"}}};
    member.share_own_hash();
    std::optional<bool> is_confirmed;
    member.caretaker.on_removed([&](bool answer) { is_confirmed = answer; });
    member.pass(seconds(1));
    EXPECT_EQ(is_confirmed, true);
    EXPECT_EQ(member.has_left(), successor == "silent");
  }
}

TEST(Caretaker, LiftsOnlyTheFenceOfADamagedNoteWithoutADigestToCompare) {
  for (const std::string kind : {"damaged", "intact", "other digest", "no hash"}) {
    SCOPED_TRACE(kind);
    TendedMember member;
    if (kind != "no hash") member.share_own_hash();
    if (kind != "intact") {
      ASSERT_TRUE(datadir::write_atomically(member.disk, member.paths.repair_note(), "damage"));
    }
    member.meet({.kind = node::Fault::Kind::kDifferentState, .detail = {}});
    const node::IndexDigest own = member.running.board.digests.list().back();
    for (auto& [url, peer] : member.peers) {
      peer.applied = LogIndex(1000);
      peer.digest_version = apply::kDigestVersion;
      peer.digests = {{kind == "other digest" ? own.index : peer.applied, own.digest + 1}};
    }
    member.pass(seconds(6));
    EXPECT_EQ(member.restarts > 0, kind == "damaged");
  }
}

TEST(Caretaker, LiftsAFenceOnlyIfItCanStoreThatAndRestart) {
  const std::map<std::string, std::function<void(TendedMember&)>> obstacles = {
      {"none", [](TendedMember&) {}},
      {"no restart", [](TendedMember& one) { one.options.restart = {}; }},
      {"no read",
       [](TendedMember& one) { one.fail_calls(base::FileCall::kOpen, one.paths.repair_note()); }},
      {"no write",
       [](TendedMember& one) { one.fail_calls(base::FileCall::kWrite, one.paths.repair_note()); }},
      {"consent",
       [](TendedMember& one) { ASSERT_TRUE(give_consent(one.disk, one.paths.data, 1)); }}};
  for (const auto& [name, prepare] : obstacles) {
    SCOPED_TRACE(name);
    TendedMember member;
    member.share_own_hash();
    member.meet({.kind = node::Fault::Kind::kDifferentState, .detail = {}});
    ASSERT_TRUE(member.stored_note().has_fence());
    prepare(member);
    for (auto& [url, peer] : member.peers) {
      peer.digest_version = apply::kDigestVersion;
      peer.digests = member.running.board.digests.list();
    }
    member.pass(seconds(6));
    member.disk.set_fault_rule({});
    EXPECT_EQ(member.stored_note().pending.has_value(), name != "none");
    EXPECT_EQ(member.restarts > 0, name == "none" || name == "consent");
  }
}

TEST(ReadReplica, KeepsTheMarkerOfALearnerThatHasLostTheFlag) {
  witness_testing::WitnessRig rig;
  rig.member.id = witness_testing::kPartner;
  const std::string marker = rig.start.paths().replica_marker();
  ASSERT_TRUE(datadir::write_atomically(rig.disk, marker, ""));
  ReadReplica replica(rig.member);
  replica.begin();
  EXPECT_TRUE(replica.forbids_promotion() && rig.disk.exists(marker));
  EXPECT_TRUE(rig.log.has("does not promote itself"));
}

TEST(Departure, LeavesAsTheOnlyMemberWithoutASourceOnlyForALossyRepair) {
  for (const bool is_lossy : {false, true}) {
    witness_testing::WitnessRig rig;  // Its data directory has no WAL.
    rig.change_members(raft::ConfChangeType::kRemoveNode, witness_testing::kPartner);
    bool has_restarted = false;
    rig.options.restart = [&] { has_restarted = true; };
    rig.options.is_lossy = is_lossy;
    Departure(rig.member).on_damage({.detail = "a bad page", .is_fatal = true});
    EXPECT_EQ(has_restarted, is_lossy);
    EXPECT_EQ(read_note(rig.disk, "/data").value().pending.has_value(), is_lossy);
  }
}

// Commits the learner "d" at index 8.
void add_learner(testing::ScriptedMember& member) {
  const cluster::Member learner{.id = MemberId(0xd), .peer_urls = {"http://d"}, .is_learner = true};
  std::string change;
  raft::encode({.type = raft::ConfChangeType::kAddLearnerNode,
                .node_id = learner.id,
                .context = base::SharedBytes(cluster::member_json(learner))},
               change);
  const std::vector<raft::Entry> added = {{.term = Term(2),
                                           .index = LogIndex(8),
                                           .type = raft::EntryType::kConfChange,
                                           .data = base::SharedBytes(change)}};
  const raft::HardState state{.term = Term(2), .vote = MemberId(0), .commit = LogIndex(8)};
  const MemberLog log = MemberLog::read(member.disk, member.start).value();
  ASSERT_TRUE(log.opened.wal->save(state, raft::Entries(added)));
  member.peers["http://d"] = member.peers["http://b"];
  member.peers["http://d"].member = learner.id;
}

TEST(Departure, LeavesAfterALostQuorumOnlyWithTheNewestLog) {
  for (const bool has_newest_log : {false, true}) {
    testing::ScriptedMember member;
    add_learner(member);
    member.peers["http://d"].last_index = LogIndex(has_newest_log ? 7U : 8U);
    member.peers.erase("http://b");
    member.peers.erase("http://c");
    const RunningMember& running = member.run();
    Departure departure(running);
    const node::Fault fault{.detail = "a bad page"};
    running.node.integrity().report(fault);
    departure.on_damage(fault);
    member.pass(seconds(1));
    EXPECT_EQ(member.restarts, 0);
    EXPECT_EQ(member.send_db(departure.intake(), member.entries).has_value(), has_newest_log);
    member.pass(seconds(3));
    EXPECT_EQ(member.stored_note().pending.has_value(), has_newest_log);
  }
}

struct SuppliedMember : testing::ScriptedMember {
  // Returns "ready", or the reason to wait. A member without a state in `peers` is one of Go's.
  std::string prepare() {
    std::vector<node::MemberReport> reports;
    for (const cluster::Member& other : members) {
      if (other.id == ids.member) continue;
      const std::string& url = other.peer_urls.front();
      reports.push_back({.member = other, .is_reachable = url != unreachable_url});
      if (peers.contains(url)) reports.back().state = peers.at(url);
    }
    const Status ready = supply.prepare(reports);
    return ready ? "ready" : ready.error().detail;
  }

  std::string unreachable_url;
  base::Rng rng{1};
  DbSupply supply{run(), rng};
};

TEST(DbSupply, AllowsLeavingWithoutASenderOnlyWithJoinAndASoundQuorum) {
  SuppliedMember member;
  member.peers.clear();
  member.start.wal_folder = "/purged";
  EXPECT_EQ(member.prepare(), "no sound member can send a database");
  member.options.join = {"http://b"};
  EXPECT_EQ(member.prepare(), "ready");
  member.unreachable_url = "http://c";
  EXPECT_EQ(member.prepare(), "no sound member can send a database");
}

TEST(DbSupply, AsksAgainAndNamesTheSenderIfNoDbArrives) {
  SuppliedMember member;
  member.peers.erase("http://c");
  EXPECT_NE(member.prepare(), "ready");
  EXPECT_EQ(member.prepare(), "no database has arrived from http://b");
  EXPECT_EQ(member.db_requests.size(), 2U);
}

TEST(DbSupply, DeletesOnlyDamagedDbsOfEarlierRepairsForSpace) {
  SuppliedMember member;
  const std::string damaged = "/one.etcd/member/damaged/1";
  const std::string sound = "/one.etcd/member/damaged/2";
  ASSERT_TRUE(member.disk.make_directories(damaged) && member.disk.make_directories(sound));
  for (const std::string& path : {damaged + "/db", damaged + "/damage.txt", sound + "/db"})
    ASSERT_TRUE(datadir::write_atomically(member.disk, path, "data"));
  EXPECT_NE(member.prepare(), "ready");
  EXPECT_TRUE(member.disk.exists(damaged + "/db"));
  member.options.free_bytes = [&](const std::string&) {
    return member.disk.exists(damaged + "/db") ? 0U : 1U << 30;
  };
  EXPECT_NE(member.prepare(), "ready");
  EXPECT_EQ(member.db_requests.size(), 2U);
  EXPECT_FALSE(member.disk.exists(damaged));
  EXPECT_TRUE(member.disk.exists(sound + "/db") && member.disk.exists(member.paths.db));
}

}  // namespace caretaker_test
}  // namespace etcd::policy
