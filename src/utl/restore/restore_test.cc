#include "restore/restore.h"

#include <gtest/gtest.h>

#include "apply/snapshot.h"
#include "base/new_folders.h"
#include "node/start/recovery.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

using apply::testing::Buckets;
using base::CrashFs;
using testing::kGoOn;

const std::vector<cluster::InitialMember> kOne = {{"a", {"http://a:1"}}};
const std::vector<cluster::InitialMember> kThree = {
    {"a", {"http://a:1"}}, {"b", {"http://b:1"}}, {"c", {"http://c:1"}}};

struct RestoreWorld {
  explicit RestoreWorld(std::vector<cluster::InitialMember> members = kOne)
      : initial(std::move(members)) {
    testing::write_file(disk, "/s.db", snapshot());
    disk.sync_all();
  }

  static const std::string& snapshot() {
    static const std::string bytes = testing::snapshot_bytes(*testing::member_with_history());
    return bytes;
  }
  Status restore(const Progress& progress = kGoOn) {
    return restore::restore(disk, *cluster::bootstrap(initial, "token", "a"), options,
                            base::null_logger(), progress);
  }
  // Starts like a server.
  Result<node::Recovery> start() {
    node::StartOptions start;
    start.data_folder = options.data_folder;
    start.wal_folder = options.wal_folder;
    start.name = "a";
    start.db = apply::testing::small_db();
    return node::recover(disk, start, base::null_logger());
  }
  std::vector<std::string> names() { return disk.list("/").value(); }

  std::vector<cluster::InitialMember> initial;
  CrashFs disk;
  restore::RestoreOptions options{.snapshot = "/s.db", .data_folder = "/m/etcd"};
};

const std::vector<std::string> kSnapshotAlone = {"s.db"};

TEST(Restore, CreatesAMemberOfANewClusterWithTheSameKeys) {
  RestoreWorld world(kThree);
  ASSERT_TRUE(world.restore());
  const auto member = world.start();
  ASSERT_TRUE(member) << describe(member.error());
  const auto cluster = *cluster::bootstrap(kThree, "token", "a");
  EXPECT_EQ(member->cluster_id, cluster.cluster_id);
  EXPECT_EQ(member->member_id, cluster.local_id);
  EXPECT_EQ(member->machine->applied(), LogIndex(3));
  EXPECT_EQ(member->machine->cluster_view()->members, cluster.members);

  Buckets restored = apply::testing::read_buckets(member->db->begin_read());
  Buckets before = testing::member_with_history()->buckets();
  for (Buckets* buckets : {&restored, &before}) {
    for (const char* changed : {"members", "members_removed", "meta"}) buckets->erase(changed);
  }
  EXPECT_EQ(restored, before);
}

TEST(Restore, RaisesTheRevisionAndCompactsAllBelow) {
  RestoreWorld world;
  world.options.revision_bump = 1000;
  ASSERT_TRUE(world.restore());
  const auto member = world.start();
  ASSERT_TRUE(member) << describe(member.error());
  const mvcc::ReadViewRef view = member->machine->publish();
  EXPECT_EQ(view->revision(), Revision(302 + 1000));
  EXPECT_EQ(view->compact_revision(), Revision(302 + 1000));
}

TEST(Restore, RejectsATooLargeRevisionBump) {
  RestoreWorld world;
  world.options.revision_bump = ~std::uint64_t{0};
  EXPECT_EQ(world.restore().error().code, Errc::kInvalid);
  EXPECT_EQ(world.names(), kSnapshotAlone);
}

TEST(Restore, WritesTheLogToTheGivenFolder) {
  for (const std::string folder : {"/logs/wal", "/m/etcd/member/log", "/m/etcd/wal/"}) {
    RestoreWorld world;
    world.options.wal_folder = folder;
    const Status restored = world.restore();
    ASSERT_TRUE(restored) << describe(restored.error());
    EXPECT_TRUE(world.start()) << folder;
  }
}

// Else its entries would be applied to the restored data.
TEST(Restore, MakesADbThatDoesNotStartWithTheOldLog) {
  RestoreWorld world;
  node::StartOptions before;
  before.data_folder = "/old";
  before.wal_folder = "/logs/wal";
  before.name = "a";
  before.initial_cluster = kOne;
  before.initial_cluster_token = "token";
  before.db = apply::testing::small_db();
  ASSERT_TRUE(node::recover(world.disk, before, base::null_logger()));
  ASSERT_TRUE(world.restore());
  world.options.wal_folder = before.wal_folder;
  const auto refused = world.start();
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("/logs/wal is from before the restore"), std::string::npos)
      << describe(refused.error());
}

TEST(Restore, LeavesNothingBehindWhicheverCallFails) {
  for (const std::string wal_folder : {"", "/logs/wal"}) {
    bool failed = true;
    for (std::uint64_t call = 1; failed; ++call) {
      RestoreWorld world;
      world.options.wal_folder = wal_folder;
      const std::uint64_t failing = world.disk.operations() + call;
      world.disk.set_fault_rule(
          [&](const base::FileOperation& operation) -> std::optional<base::Fault> {
            if (operation.number != failing) return std::nullopt;
            return base::Fault{.code = Errc::kNoSpace};
          });
      failed = !world.restore();
      if (failed) {
        EXPECT_EQ(world.names(), kSnapshotAlone) << call;
      }
    }
  }
}

TEST(Restore, SucceedsIfTheFilesCannotBeGivenAway) {
  RestoreWorld world;
  world.options.set_owner = [](const std::string&) -> Status {
    return fail(Errc::kPermissionDenied);
  };
  ASSERT_TRUE(world.restore());
  EXPECT_TRUE(world.start());
}

TEST(Restore, LeavesNoPartialMemberIfTheDiskStaysBroken) {
  bool failed = true;
  for (std::uint64_t call = 1; failed; ++call) {
    RestoreWorld world;
    const std::uint64_t failing = world.disk.operations() + call;
    world.disk.set_fault_rule(
        [&](const base::FileOperation& operation) -> std::optional<base::Fault> {
          if (operation.number < failing) return std::nullopt;
          return base::Fault{.code = Errc::kIo};
        });
    failed = !world.restore();
    world.disk.set_fault_rule({});
    // A server finishes a restore that has a marker.
    if (!world.disk.exists("/m/etcd/member")) continue;
    const datadir::Paths paths("/m/etcd");
    EXPECT_TRUE(world.disk.exists(paths.restore_marker()) || world.start()) << call;
  }
}

TEST(Restore, LeavesACompleteMemberOrNoneAfterAPowerLoss) {
  base::Rng rng(7);
  bool failed = true;
  for (std::uint64_t call = 1; failed; ++call) {
    RestoreWorld world;
    world.disk.lose_power_at(world.disk.operations() + call);
    failed = !world.restore();
    world.disk.crash(base::survive_at_random(rng));
    if (!world.disk.exists("/m/etcd/member")) {
      ASSERT_TRUE(world.restore()) << "the second time, after call " << call;
    }
    const auto member = world.start();
    EXPECT_TRUE(member) << describe(member.error()) << " after call " << call;
  }
}

TEST(Restore, LeavesNothingBehindWhenItIsCanceled) {
  int asked = 0;
  bool stopped = true;
  for (int stop_at = 1; stopped; ++stop_at) {
    RestoreWorld world;
    asked = 0;
    const Status restored = world.restore([&](std::uint64_t, std::uint64_t) -> Status {
      return ++asked == stop_at ? fail(Errc::kCanceled) : Status();
    });
    stopped = !restored;
    if (!stopped) continue;
    EXPECT_EQ(restored.error().code, Errc::kCanceled);
    EXPECT_EQ(world.names(), kSnapshotAlone);
  }
  EXPECT_GE(asked, 2);
}

TEST(Restore, RefusesFoldersThatAreInUse) {
  RestoreWorld world;
  testing::write_file(world.disk, "/file", "");
  world.options.data_folder = "/";
  EXPECT_EQ(describe(world.restore().error()), "data-dir \"/\" not empty or could not be read");
  world.options.data_folder = "/file";
  EXPECT_EQ(describe(world.restore().error()), "data-dir \"/file\" not empty or could not be read");
  world.options.data_folder = "/m";
  world.options.wal_folder = "/file";
  EXPECT_EQ(describe(world.restore().error()), "wal-dir \"/file\" exists");
  world.options.data_folder = "/m/etcd";
  world.options.wal_folder = "/m";
  EXPECT_EQ(describe(world.restore().error()), "wal-dir \"/m\" contains the data-dir");
  EXPECT_EQ(world.names(), (std::vector<std::string>{"file", "s.db"}));
}

TEST(Restore, AcceptsTheRootOfADisk) {
  RestoreWorld world;
  ASSERT_TRUE(base::make_durable_folder(world.disk, "/m/etcd/lost+found"));
  const Status restored = world.restore();
  ASSERT_TRUE(restored) << describe(restored.error());
  EXPECT_TRUE(world.start());
}

TEST(Restore, RejectsAChangedSnapshotUnlessTheHashCheckIsOff) {
  std::string bytes = RestoreWorld::snapshot();
  bytes[bytes.size() - 8] ^= 1;  // This is in the hash; the pages have checksums of their own.
  RestoreWorld world;
  testing::write_file(world.disk, "/s.db", bytes);
  const Status refused = world.restore();
  ASSERT_FALSE(refused);
  EXPECT_TRUE(describe(refused.error()).starts_with("expected sha256 ["))
      << describe(refused.error());
  EXPECT_EQ(world.names(), kSnapshotAlone);
  world.options.check_digest = false;
  EXPECT_TRUE(world.restore());
  EXPECT_TRUE(world.start());
}

TEST(Restore, RejectsTruncatedSnapshots) {
  const std::string& whole = RestoreWorld::snapshot();
  for (std::size_t size = 0; size < whole.size(); size = size * 3 / 2 + 31) {
    for (const bool check_digest : {true, false}) {
      RestoreWorld world;
      testing::write_file(world.disk, "/s.db", whole.substr(0, size));
      world.options.check_digest = check_digest;
      const Status refused = world.restore();
      // Without a hash, the unused space at the end of the db may be missing.
      if (!refused) {
        EXPECT_EQ(world.names(), kSnapshotAlone) << size;
      }
      EXPECT_TRUE(!refused || !check_digest) << size;
    }
  }
}

TEST(Restore, RejectsADbThatIsNotOfEtcd) {
  RestoreWorld world;
  const auto db = bolt::Db::open(world.disk, "/other.db", apply::testing::small_db());
  ASSERT_TRUE(db);
  world.options.snapshot = "/other.db";
  world.options.check_digest = false;
  EXPECT_EQ(describe(world.restore().error()), "not a database of etcd: it has no bucket key");
  EXPECT_EQ(world.names(), (std::vector<std::string>{"other.db", "s.db"}));
}

}  // namespace
}  // namespace etcd::utl
