// Each kind of start, with a kill or a power loss at each call that changes the disk.
#include "member/start/starter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "datadir/kept_files.h"
#include "member/testing/scripted_host.h"
#include "raft/codec.h"
#include "raft/message_codec.h"
#include "restore/restore.h"

namespace etcd::member {
namespace {

constexpr const char* kOwnUrl = "http://127.0.0.1:2380";
constexpr Revision kRevisionOfKeys{4};

// Go's members "b" and "c", which carry out the changes that are proposed to them.
struct OtherMembers {
  Result<node::PeerResponse> operator()(const node::PeerRequest& request) {
    if (request.target == "/members")
      return node::PeerResponse{200, cluster::member_list_json(members), cluster};
    if (request.target == "/version") return node::PeerResponse{200, R"({"etcdcluster":"3.7.0"})"};
    if (request.target == "/downgrade/enabled") return node::PeerResponse{200, "false"};
    if (request.target != "/raft") return node::PeerResponse{404};
    const auto message = raft::decode_message(base::SharedBytes(request.body)).value();
    const auto change =
        raft::decode_conf_change(std::get<raft::Proposal>(message.body).entries.front().data);
    std::erase_if(members, [&](const auto& one) { return one.id == change->node_id; });
    if (change->type == raft::ConfChangeType::kAddLearnerNode)
      members.push_back({.id = change->node_id, .peer_urls = {kOwnUrl}, .is_learner = true});
    return node::PeerResponse{204};
  }

  ClusterId cluster{7};
  std::vector<cluster::Member> members = {{MemberId(2), "b", {"http://b"}, {"http://b:1"}},
                                          {MemberId(3), "c", {"http://c"}, {"http://c:1"}}};
};

class StarterTest : public ::testing::Test {
 protected:
  StarterTest() {
    start_.name = "one";
    start_.initial_cluster = {{"one", {kOwnUrl}}};
    host_.intent.repair.peer_urls = {kOwnUrl};
  }

  void make_member_with_keys() {
    const auto single = node::testing::SingleNode::open(disk_, {}).value();
    ASSERT_TRUE(single->wait_ready());
    for (const char* key : {"a", "b", "c"}) ASSERT_TRUE(single->put_now(key, "value"));
    single->pass(1'000'000'000);
  }

  void restore_from_own_db() {
    make_member_with_keys();
    ASSERT_TRUE(disk_.link(paths_.db, "/backup"));
    host_.restore = [this](base::CrashFs& disk, const base::DirectoryLock& lock) {
      const restore::Replacement replacement{.label = "restore", .lock = &lock};
      return restore::restore(disk, *cluster::bootstrap(start_.initial_cluster, "new", "one"),
                              {.snapshot = "/backup",
                               .check_digest = false,
                               .data_folder = start_.data_folder,
                               .wal_folder = start_.wal_folder,
                               .replacement = &replacement},
                              base::null_logger(), [](auto, auto) { return Status(); });
    };
  }

  // `check` sees the disk after the start that follows the interruption.
  void interrupt_everywhere(const std::function<void(base::CrashFs&)>& check) {
    disk_.sync_all();
    for (std::uint64_t call = 1, is_whole = 0; is_whole == 0; ++call) {
      for (const bool is_kill : {true, false}) {
        SCOPED_TRACE("call " + std::to_string(call) + (is_kill ? ", killed" : ", power lost"));
        const auto disk = disk_.after_crash(base::keep_all());
        OtherMembers others = others_;
        host_.answer = std::ref(others);
        const std::uint64_t last = disk->operations() + call;
        disk->lose_power_at(last);
        (void)host_.start(*disk);
        is_whole = disk->operations() < last ? 1 : 0;
        base::Rng rng(call);
        disk->crash(is_kill ? base::keep_all() : base::survive_at_random(rng));
        ASSERT_EQ(disk->exists(paths_.db) || !disk_.exists(paths_.db), true);
        const Status started = host_.start(*disk);
        ASSERT_TRUE(started) << describe(started.error());
        check(*disk);
      }
    }
  }

  base::CrashFs disk_;
  testing::ScriptedHost host_;
  node::StartOptions& start_ = host_.intent.node.start;
  const datadir::Paths paths_ = start_.paths();
  OtherMembers others_;
};

TEST_F(StarterTest, BootstrapsDespiteAnInterruptionAnywhere) {
  const MemberId id = cluster::bootstrap(start_.initial_cluster, "", "one")->local_id;
  interrupt_everywhere([&](base::CrashFs&) { EXPECT_EQ(host_.ids.member, id); });
}

TEST_F(StarterTest, JoinsAsAnAddedMemberDespiteAnInterruptionAnywhere) {
  host_.intent.is_new = false;
  start_.initial_cluster = {{"b", {"http://b"}}, {"c", {"http://c"}}, {"one", {kOwnUrl}}};
  others_.members.push_back({.id = MemberId(9), .peer_urls = {kOwnUrl}});
  interrupt_everywhere([&](base::CrashFs&) { EXPECT_EQ(host_.ids.member, MemberId(9)); });
}

TEST_F(StarterTest, AddsItselfDespiteAnInterruptionAnywhere) {
  host_.intent.may_bootstrap = false;
  host_.intent.repair.join = {"http://b"};
  interrupt_everywhere([&](base::CrashFs&) { EXPECT_EQ(host_.ids.cluster, others_.cluster); });
}

TEST_F(StarterTest, BecomesANewMemberDespiteAnInterruptionAnywhere) {
  make_member_with_keys();
  const wal::Metadata old = datadir::inspect(disk_, paths_, start_.db).ids;
  others_.cluster = old.cluster;
  others_.members.push_back({old.member, "one", {kOwnUrl}, {"http://one:1"}});
  host_.intent.repair.join = {"http://b"};
  disk_.sync_all();
  disk_.corrupt(paths_.wal + "/" + wal::SegmentName{}.text(), 200, "damage");
  const std::string db = disk_.contents(paths_.db);
  interrupt_everywhere([&](base::CrashFs& disk) {
    EXPECT_EQ(host_.ids.cluster, old.cluster);
    EXPECT_NE(host_.ids.member, old.member);
    const auto kept = datadir::KeptFiles(disk, paths_).kept_for_good();
    ASSERT_EQ(kept.size(), 1U);
    EXPECT_TRUE(disk.contents(kept.front() + "/snap/db") == db);
  });
}

TEST_F(StarterTest, RestoresAsRequestedDespiteAnInterruptionAnywhere) {
  restore_from_own_db();
  ASSERT_TRUE(disk_.remove_all(paths_.member));
  host_.intent.restores = true;
  host_.intent.repair.join = {kOwnUrl};
  for (const char* wal_dir : {"", "/log/wal"}) {
    start_.wal_folder = wal_dir;
    interrupt_everywhere([&](base::CrashFs&) { EXPECT_EQ(host_.revision, kRevisionOfKeys); });
  }
}

TEST_F(StarterTest, RestoresTheNewestStateDespiteAnInterruptionAnywhere) {
  restore_from_own_db();
  ASSERT_TRUE(disk_.remove_all(paths_.wal));
  host_.intent.repair.is_lossy = true;
  interrupt_everywhere([&](base::CrashFs& disk) {
    EXPECT_EQ(host_.revision, kRevisionOfKeys);
    EXPECT_TRUE(disk.exists("/one.etcd/before-restore/snap/db"));
  });
}

// Release 1.1.0 leaves an empty marker, and renames whole directories.
TEST_F(StarterTest, FinishesARestoreOfTheLastReleaseAfterEachOfItsRenames) {
  const std::string wal = start_.wal_folder = "/log/wal";
  restore_from_own_db();
  ASSERT_TRUE(disk_.rename(paths_.member, "/old") && disk_.rename("/old/wal", "/old-wal"));
  ASSERT_TRUE(host_.restore(disk_, *datadir::lock(disk_, paths_).value()));
  ASSERT_TRUE(disk_.rename(paths_.member, paths_.member + ".tmp"));
  ASSERT_TRUE(disk_.rename(wal, wal + ".restoring"));
  ASSERT_TRUE(disk_.rename("/old", paths_.member) && disk_.rename("/old-wal", wal));
  ASSERT_TRUE(disk_.open(paths_.restore_marker(), base::OpenMode::kCreate));
  const ClusterId restored = cluster::bootstrap(start_.initial_cluster, "new", "one")->cluster_id;
  const std::vector<std::pair<std::string, std::string>> renames = {
      {paths_.member, paths_.data + "/before-T"},
      {paths_.member + ".tmp", paths_.member},
      {wal, wal + ".before-T"},
      {wal + ".restoring", wal}};
  for (std::size_t done = 0; done <= renames.size(); ++done) {
    disk_.sync_all();
    const auto disk = disk_.after_crash(base::keep_all());
    const Status started = host_.start(*disk);
    ASSERT_TRUE(started) << done << ": " << describe(started.error());
    EXPECT_EQ(host_.ids.cluster, restored) << done;
    if (done < renames.size()) {
      ASSERT_TRUE(disk_.rename(renames[done].first, renames[done].second));
    }
  }
}

TEST_F(StarterTest, RefusesAMarkerWithoutNewFiles) {
  make_member_with_keys();
  ASSERT_TRUE(disk_.open(paths_.restore_marker(), base::OpenMode::kCreate));
  EXPECT_TRUE(host_.start(disk_).error().detail.ends_with("run the restore again"));
}

TEST_F(StarterTest, OpensADiskThatIsMountedWhileItRestores) {
  restore_from_own_db();
  const ClusterId own = datadir::inspect(disk_, paths_, start_.db).ids.cluster;
  ASSERT_TRUE(disk_.rename(paths_.data, "/disk"));
  host_.intent.restores = true;
  host_.intent.repair.join = {kOwnUrl};
  host_.restore = [&, restore = host_.restore](base::CrashFs& disk, const auto& lock) {
    EXPECT_TRUE(disk.rename(paths_.data, "/covered") && disk.rename("/disk", paths_.data));
    return restore(disk, lock);
  };
  ASSERT_TRUE(host_.start(disk_));
  EXPECT_EQ(host_.ids.cluster, own);
}

TEST_F(StarterTest, BootstrapsWithTheMembersThatItDiscoversBesideJoin) {
  host_.intent.discovers = true;
  host_.intent.repair.join = {"http://b"};
  start_.initial_cluster = {};
  host_.discovered = {{{"b", {"http://b"}}, {"one", {kOwnUrl}}}};
  host_.answer = [](const auto&) {
    return node::PeerResponse{200, node::member_state_json({.condition = node::Condition::kEmpty})};
  };
  ASSERT_TRUE(host_.start(disk_));
  EXPECT_EQ(host_.ids.cluster, cluster::bootstrap(*host_.discovered, "", "one")->cluster_id);
}

TEST_F(StarterTest, BootstrapsOnlyOnceItHasReadTheArchive) {
  host_.intent.has_archive = true;
  const std::int64_t back_ns = host_.clock.now_ns + 20'000'000'000;
  host_.archive = [&](ClusterId) {
    return ArchiveFacts{.failure = host_.clock.now_ns < back_ns ? "the storage is down" : ""};
  };
  ASSERT_TRUE(host_.start(disk_));
  EXPECT_GE(host_.clock.now_ns, back_ns);
}

TEST_F(StarterTest, BootstrapsBesideItsArchiveOnlyIfAPeerRunsThatCluster) {
  host_.intent.has_archive = true;
  start_.initial_cluster = {{"b", {"http://b"}}, {"c", {"http://c"}}, {"one", {kOwnUrl}}};
  const ClusterId own = cluster::bootstrap(start_.initial_cluster, "", "one")->cluster_id;
  host_.archive = [&](ClusterId founded) {
    return ArchiveFacts{.own_data = founded == own ? "data" : ""};
  };
  EXPECT_EQ(host_.start(disk_).error().code, Errc::kTimeout);
  host_.answer = std::ref(others_);
  EXPECT_EQ(host_.start(disk_).error().code, Errc::kTimeout);
  others_.cluster = own;
  host_.archive = [](ClusterId) { return ArchiveFacts{.failure = "the storage is down"}; };
  ASSERT_TRUE(host_.start(disk_));
  EXPECT_EQ(host_.ids.cluster, own);
}

TEST_F(StarterTest, LocksAndOpensADiskThatIsMountedWhileItWaits) {
  make_member_with_keys();
  ASSERT_TRUE(disk_.rename(paths_.data, "/disk"));
  host_.intent.repair.join = {"http://b"};
  host_.answer = [&](const auto&) {
    if (host_.clock.now_ns > 5'000'000'000 && disk_.exists("/disk")) {
      EXPECT_EQ(datadir::lock(disk_, paths_).error().code, Errc::kLocked);
      EXPECT_TRUE(disk_.rename(paths_.data, "/covered") && disk_.rename("/disk", paths_.data));
    }
    return fail(Errc::kTimeout);
  };
  ASSERT_TRUE(host_.start(disk_));
  EXPECT_EQ(host_.revision, kRevisionOfKeys);
}

}  // namespace
}  // namespace etcd::member
