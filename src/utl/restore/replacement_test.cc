// Restores into folders that have a member.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/whole_file.h"
#include "bolt/schema.h"
#include "node/start/recovery.h"
#include "restore/restore.h"
#include "utl/restore/member_lists.h"
#include "utl/restore/replaced_member.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

using FileContents = std::map<std::string, std::string>;

const MemberList kOnlyA = {{"a", {"http://a:1"}}};

// A host with a stopped member, whose cluster was founded with the token "old".
struct UsedHost {
  explicit UsedHost(const std::string& wal_folder) {
    static const std::string snapshot = testing::snapshot_bytes(*testing::member_with_history());
    testing::write_file(disk, "/s.db", snapshot);
    options.wal_folder = wal_folder;
    EXPECT_TRUE(restore_as("old"));
    disk.sync_all();
    options.replacement = &replacement;
  }

  Status restore_as(const std::string& token) {
    return restore::restore(disk, *cluster::bootstrap(kOnlyA, token, "a"), options,
                            base::null_logger(), testing::kGoOn);
  }
  Result<node::Recovery> start() {
    node::StartOptions start;
    start.data_folder = options.data_folder;
    start.wal_folder = options.wal_folder;
    start.name = "a";
    start.db = apply::testing::small_db();
    return node::recover(disk, start, base::null_logger());
  }
  bool starts_as(const std::string& token) {
    const auto member = start();
    return member && member->cluster_id == cluster::bootstrap(kOnlyA, token, "a")->cluster_id;
  }
  datadir::Paths own_paths() const {
    return datadir::Paths(options.data_folder, options.wal_folder);
  }
  bool is_marked() { return disk.exists(datadir::Paths("/m").restore_marker()); }

  // All files and folders below the root.
  std::vector<std::string> paths() {
    std::vector<std::string> all = {"/"};
    for (std::size_t i = 0; i < all.size(); ++i) {
      for (const std::string& name : disk.list(all[i]).value_or(std::vector<std::string>()))
        all.push_back(base::join_path(all[i], name));
    }
    return all;
  }
  // Of a WAL segment only the beginning, since most of it is preallocated.
  FileContents files() {
    FileContents contents;
    for (const std::string& path : paths()) {
      if (disk.list(path)) continue;
      std::string& bytes = contents[path] = std::string(1 << 16, '\0');
      bytes.resize(
          *(*disk.open(path, base::OpenMode::kRead))->pread(0, bytes.data(), bytes.size()));
    }
    return contents;
  }
  bool keeps(const FileContents& old) {
    std::multiset<std::string> present;
    for (const auto& file : files()) present.insert(file.second);
    return std::ranges::all_of(old,
                               [&](const auto& file) { return present.contains(file.second); });
  }

  base::CrashFs disk;
  restore::Replacement replacement{.label = "T"};
  restore::RestoreOptions options{.snapshot = "/s.db", .data_folder = "/m"};
};

class ReplacementTest : public ::testing::TestWithParam<const char*> {};
INSTANTIATE_TEST_SUITE_P(WalFolders, ReplacementTest, ::testing::Values("", "/log/wal"));

TEST_P(ReplacementTest, KeepsEachOldMemberAside) {
  UsedHost host(GetParam());
  const FileContents old = host.files();
  std::string kept;
  host.replacement.on_kept = [&](const datadir::Kept& one) { kept += one.aside + " "; };
  ASSERT_TRUE(host.restore_as("first"));
  ASSERT_TRUE(host.restore_as("second"));
  EXPECT_EQ(kept, host.options.wal_folder.empty()
                      ? "/m/before-T /m/before-T-2 "
                      : "/m/before-T /log/wal.before-T /m/before-T-2 /log/wal.before-T-2 ");
  EXPECT_TRUE(host.keeps(old));
  EXPECT_FALSE(host.is_marked());
  EXPECT_TRUE(host.starts_as("second"));
}

TEST_P(ReplacementTest, RefusesABackupOfANewerVersion) {
  UsedHost host(GetParam());
  testing::write_file(host.disk, "/new.db",
                      base::read_whole_file(host.disk, host.own_paths().db).value());
  {
    const auto db =
        bolt::Db::open_existing(host.disk, "/new.db", apply::testing::small_db()).value();
    bolt::WriteTx tx = db->begin_write().value();
    bolt::Bucket* const meta = tx.create_bucket_if_missing(bolt::schema::kMeta).value();
    ASSERT_TRUE(meta->put(bolt::schema::kStorageVersion, "3.8.0"));
    ASSERT_TRUE(tx.commit());
  }
  host.options.snapshot = "/new.db";
  host.options.check_digest = false;
  const Status refused = host.restore_as("new");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kUnsupported);
  EXPECT_TRUE(host.starts_as("old"));
}

TEST_P(ReplacementTest, RefusesWhileAServerRuns) {
  UsedHost host(GetParam());
  const auto server = host.start();
  ASSERT_TRUE(server);
  const auto before = host.paths();
  const Status refused = host.restore_as("new");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kLocked);
  EXPECT_EQ(host.paths(), before);
}

TEST_P(ReplacementTest, ExcludesAServerThatHasNotOpenedItsFilesYet) {
  UsedHost host(GetParam());
  host.options.choose_cluster = [&](const std::string&) {
    EXPECT_EQ(datadir::lock(host.disk, host.own_paths()).error().code, Errc::kLocked);
    return cluster::bootstrap(kOnlyA, "new", "a");
  };
  ASSERT_TRUE(host.restore_as("new"));
  const auto server = datadir::lock(host.disk, host.own_paths()).value();
  EXPECT_EQ(host.restore_as("newer").error().code, Errc::kLocked);
}

// Go's etcd does not lock the directory.
TEST_P(ReplacementTest, LeavesAMemberThatHasAppearedDuringAPlainRestore) {
  UsedHost host(GetParam());
  ASSERT_TRUE(host.disk.rename("/m/member", "/member") && host.disk.remove_all("/log"));
  host.options.replacement = nullptr;
  const auto appear = [&](auto, auto) {
    (void)host.disk.rename("/member", "/m/member");
    return Status();
  };
  EXPECT_FALSE(restore::restore(host.disk, *cluster::bootstrap(kOnlyA, "new", "a"), host.options,
                                base::null_logger(), appear));
  EXPECT_TRUE(host.disk.exists("/m/member/snap/db"));
}

TEST_P(ReplacementTest, RefusesIfAServerHasStartedMeanwhile) {
  UsedHost host(GetParam());
  ASSERT_TRUE(host.disk.remove("/m/member/snap/db"));
  std::unique_ptr<base::File> db;
  host.options.choose_cluster = [&](const std::string&) {
    db = host.disk.open("/m/member/snap/db", base::OpenMode::kCreate).value();
    EXPECT_TRUE(db->try_lock());
    return cluster::bootstrap(kOnlyA, "new", "a");
  };
  const Status refused = host.restore_as("new");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kLocked);
}

TEST_P(ReplacementTest, SetsTheOwnerOfAllThatIsNew) {
  UsedHost host(GetParam());
  host.options.data_folder = "/new/m";
  const auto before = host.paths();
  std::set<std::string> owned;
  host.replacement.set_owner = [&](const std::string& path) {
    owned.insert(path);
    return Status();
  };
  ASSERT_TRUE(host.restore_as("new"));
  for (const std::string& path : host.paths()) {
    // A file gets its owner before it is moved.
    const std::string name = path.substr(path.rfind('/'));
    const auto is_it = [&](const std::string& one) { return one.ends_with(name); };
    const bool is_owned = path == "/new/m/member" || std::ranges::any_of(owned, is_it);
    EXPECT_TRUE(is_owned || std::ranges::count(before, path) > 0 || !host.disk.list(path)) << path;
    EXPECT_TRUE(is_owned || !path.starts_with("/new")) << path;
  }
}

TEST_P(ReplacementTest, LeavesTheOldMemberOrCanBeFinishedWhenACallFails) {
  for (std::uint64_t call = 1;; ++call) {
    UsedHost host(GetParam());
    const FileContents old = host.files();
    const std::uint64_t failing = host.disk.operations() + call;
    host.disk.set_fault_rule([&](const base::FileOperation& operation) {
      return operation.number == failing ? std::optional(base::Fault{}) : std::nullopt;
    });
    const Status restored = host.restore_as("new");
    if (host.disk.operations() < failing) break;
    host.disk.set_fault_rule({});
    EXPECT_TRUE(host.keeps(old)) << call;
    if (host.is_marked()) {
      ASSERT_TRUE(restored.error().detail.ends_with("the next start or restore continues"));
      ASSERT_TRUE(datadir::Staging::resume(host.disk, host.own_paths())) << call;
    } else if (!restored && std::ranges::includes(host.files(), old)) {
      continue;
    }
    EXPECT_TRUE(host.starts_as("new")) << call;
  }
}

TEST_P(ReplacementTest, LosesNothingWhenThePowerFails) {
  int marked = 0;
  for (std::uint64_t call = 1;; ++call) {
    for (std::uint64_t seed = 0; seed < 3; ++seed) {
      UsedHost host(GetParam());
      const FileContents old = host.files();
      host.disk.lose_power_at(host.disk.operations() + call);
      const bool is_restored = host.restore_as("new").has_value();
      base::Rng rng(call * 3 + seed);
      host.disk.crash(seed == 0 ? base::lose_all() : base::survive_at_random(rng));
      ASSERT_TRUE(host.keeps(old) && host.disk.exists(host.own_paths().db)) << call;
      if (is_restored) {
        EXPECT_GT(marked, 0);
        EXPECT_TRUE(!host.is_marked() && host.starts_as("new"));
        return;
      }
      const bool was_marked = host.is_marked();
      marked += was_marked ? 1 : 0;
      ASSERT_TRUE(was_marked || std::ranges::includes(host.files(), old) || host.starts_as("new"))
          << call;
      ASSERT_TRUE(host.restore_as("again") && !host.is_marked()) << call;
      ASSERT_TRUE(!was_marked || seed > 0 || host.starts_as("again")) << call;  // starts are slow
    }
  }
}

TEST(ReplacedData, ComparesIndexesOnlyWithinOneCluster) {
  ReplacedMember old;
  old.state.index = LogIndex(5);
  old.state.members.emplace_back().id = MemberId(1);
  restore::DbState backup = old.state;
  EXPECT_FALSE(old.is_older_than(backup));
  backup.index = LogIndex(6);
  EXPECT_TRUE(old.is_older_than(backup));
  backup.members.front().id = MemberId(2);
  EXPECT_FALSE(old.is_older_than(backup));
}

}  // namespace
}  // namespace etcd::utl
