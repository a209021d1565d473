// Restores into folders that have a member.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "node/recovery.h"
#include "restore/founding.h"
#include "restore/marker.h"
#include "restore/restore.h"
#include "utl/member_lists.h"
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
  bool is_marked() { return disk.exists(base::join_path("/m", restore::kRestoreMarker)); }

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
  host.replacement.on_kept = [&](const restore::FolderSwap& swap) { kept += swap.aside + " "; };
  ASSERT_TRUE(host.restore_as("first"));
  ASSERT_TRUE(host.restore_as("second"));
  EXPECT_EQ(kept, host.options.wal_folder.empty()
                      ? "/m/before-T /m/before-T-2 "
                      : "/m/before-T /log/wal.before-T /m/before-T-2 /log/wal.before-T-2 ");
  EXPECT_TRUE(host.keeps(old));
  EXPECT_FALSE(host.is_marked());
  EXPECT_TRUE(host.starts_as("second"));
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

TEST_P(ReplacementTest, RefusesIfAServerHasStartedMeanwhile) {
  UsedHost host(GetParam());
  ASSERT_TRUE(host.disk.remove("/m/member/snap/db"));
  std::unique_ptr<base::File> db;
  host.replacement.check_db = [&](const std::string&) {
    db = host.disk.open("/m/member/snap/db", base::OpenMode::kCreate).value();
    return db->try_lock();
  };
  const Status refused = host.restore_as("new");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Errc::kLocked);
}

TEST_P(ReplacementTest, SetsTheOwnerOfAllThatIsNew) {
  UsedHost host(GetParam());
  host.options.data_folder = "/new/m";
  const std::size_t before = host.paths().size();
  std::set<std::string> owned;
  host.replacement.set_owner = [&](const std::string& path) {
    owned.insert(path);
    return Status();
  };
  ASSERT_TRUE(host.restore_as("new"));
  EXPECT_EQ(owned.size(), host.paths().size() - before);
}

TEST_P(ReplacementTest, LeavesTheOldMemberInPlaceWhenACallFails) {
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
    // Only the removal of the marker is not undone.
    if (restored || restored.error().detail.ends_with("run the restore again")) {
      EXPECT_TRUE(host.starts_as("new")) << call;
    } else {
      EXPECT_TRUE(host.files() == old) << call;
    }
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
      ASSERT_TRUE(host.keeps(old)) << call;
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

TEST(MemberLists, RejectsSettingsThatNameOtherPeersThanTheBackup) {
  UsedHost host("");
  const MemberList backup = restore::members_in_db(host.disk, "/m/member/snap/db").value();
  EXPECT_TRUE(check_same_members({{{"a", {"http://moved:1"}}}, backup}, "a"));
  EXPECT_TRUE(check_same_members({{{"x", {"http://x:1"}}}, backup}, "x"));
  const MemberList two = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}};
  EXPECT_FALSE(check_same_members({two, backup}, "a"));
  const Status refused = check_same_members({kOnlyA, two}, "a");
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("--initial-cluster a=http://a:1,b=http://b:1 "),
            std::string::npos);
}

}  // namespace
}  // namespace etcd::utl
