#include "restore/archive_restore.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/testing/same_state.h"
#include "bolt/read_file.h"
#include "node/start/recovery.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

// As when a test cluster is made from the archive of one that goes on.
TEST(ArchiveRestore, GivesMembersOfOneClusterWhileTheArchiveGrows) {
  const auto machine = base::posix_file_system();
  archive::FolderStore store(*machine, "../archive/testdata/185b14f", archive::file_changed_ms);
  std::vector<archive::Chain> catalog = archive::read_catalog(store.list("").value());
  const auto cluster_of = [&](const std::string& name) -> Result<ClusterId> {
    base::CrashFs disk;
    const restore::ArchiveRestoreOptions options{
        .catalog = catalog,
        .source = archive::find_target(store, catalog, {.revision = Revision(3)}).value(),
        .members = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}},
        .name = name,
        .data_folder = "/etcd"};
    TRY(restore::restore_archive(store, disk, options, base::null_logger(), testing::kGoOn));
    node::StartOptions start;
    start.data_folder = options.data_folder;
    start.name = name;
    start.db = apply::testing::small_db();
    TRY_ASSIGN(const node::Recovery member, node::recover(disk, start, base::null_logger()));
    return member.cluster_id;
  };
  const auto later = cluster_of("b");
  ASSERT_TRUE(later) << describe(later.error());
  catalog.at(0).logs.pop_back();
  const auto earlier = cluster_of("a");
  ASSERT_TRUE(earlier) << describe(earlier.error());
  EXPECT_EQ(*earlier, *later);
}

TEST(ArchiveRestore, RestoresAllMembersOrRemovesOnlyItsOwnFiles) {
  const auto machine = base::posix_file_system();
  archive::FolderStore store(*machine, "../archive/testdata/185b14f", archive::file_changed_ms);
  const std::vector<archive::Chain> catalog = archive::read_catalog(store.list("").value());
  const restore::ArchiveRestoreOptions options{
      .catalog = catalog,
      .source = archive::find_target(store, catalog, {}).value(),
      .members = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}, {"c", {"http://c:1"}}},
      .data_folder = "/etcd"};
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directories("/etcd/a/lost+found") && disk.make_directories("/etcd/c/used"));
  EXPECT_FALSE(restore::restore_archive(store, disk, options, base::null_logger(), testing::kGoOn));
  EXPECT_TRUE(disk.exists("/etcd/a/lost+found"));
  EXPECT_FALSE(disk.exists("/etcd/a/member") || disk.exists("/etcd/b"));
  ASSERT_TRUE(disk.remove("/etcd/c/used"));
  ASSERT_TRUE(restore::restore_archive(store, disk, options, base::null_logger(), testing::kGoOn));
  const auto keys_of = [&](const std::string& name) {
    return archive::testing::records_of(
        bolt::read_file(disk, "/etcd/" + name + "/member/snap/db").value(), bolt::schema::kKey);
  };
  EXPECT_GT(keys_of("a").size(), 1u);
  EXPECT_EQ(keys_of("b"), keys_of("a"));
  EXPECT_EQ(keys_of("c"), keys_of("a"));
}

class RestoreFromCopy : public ::testing::Test {
 protected:
  RestoreFromCopy() {
    EXPECT_TRUE(archive::Follower(store_, prepared_, "/copy").catch_up(source_, testing::kGoOn));
    prepared_.sync_all();
    reset_disk();
    keys_ = keys_in("/copy/db");
    EXPECT_FALSE(keys_.empty());
  }

  void reset_disk() { disk_ = prepared_.after_crash(base::keep_all()); }
  Status restore_copy(const Progress& progress = testing::kGoOn) {
    archive::Follower follower(store_, *disk_, "/copy");
    TRY(restore::restore_archive(store_, *disk_,
                                 {.catalog = catalog_,
                                  .source = source_,
                                  .members = {{"a", {"http://a:1"}}},
                                  .name = "a",
                                  .data_folder = "/etcd",
                                  .follower = &follower},
                                 base::null_logger(), progress));
    return {};
  }
  archive::testing::Records keys_in(const std::string& path) {
    const auto db = bolt::read_file(*disk_, path);
    return db ? archive::testing::records_of(*db, bolt::schema::kKey) : archive::testing::Records();
  }
  bool has_data(const std::string& path) { return std::ranges::includes(keys_in(path), keys_); }
  bool is_copy_unchanged() { return keys_in("/copy/db") == keys_; }
  std::uint64_t count_calls() {
    EXPECT_TRUE(restore_copy());
    return disk_->operations();
  }

  static constexpr const char* kKept = "/copy/db.kept-1";
  static constexpr const char* kRestored = "/etcd/member/snap/db";
  const std::unique_ptr<base::FileSystem> machine_ = base::posix_file_system();
  archive::FolderStore store_{*machine_, "../archive/testdata/185b14f", archive::file_changed_ms};
  const std::vector<archive::Chain> catalog_ = archive::read_catalog(store_.list("").value());
  const archive::Source source_ = archive::find_target(store_, catalog_, {}).value();
  base::CrashFs prepared_;
  std::unique_ptr<base::CrashFs> disk_;
  archive::testing::Records keys_;
};

TEST_F(RestoreFromCopy, ConsumesTheCopyWithOrWithoutHardLinks) {
  for (bool fails_link : {false, true}) {
    reset_disk();
    disk_->set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (call.call != base::FileCall::kRename || call.path != "/copy/db") return std::nullopt;
      if (!std::exchange(fails_link, false)) return std::nullopt;
      return base::Fault{Errc::kUnsupported};
    });
    ASSERT_TRUE(restore_copy());
    EXPECT_TRUE(has_data(kRestored));
    EXPECT_TRUE(disk_->list("/copy").value().empty());
  }
}

TEST_F(RestoreFromCopy, KeepsTheDataWhicheverCallFails) {
  for (std::uint64_t number = count_calls(); number > 0; --number) {
    SCOPED_TRACE(number);
    reset_disk();
    bool needed_space = false;
    disk_->set_fault_rule([&](const base::FileOperation& call) -> std::optional<base::Fault> {
      if (call.number != number) return std::nullopt;
      needed_space = call.call == base::FileCall::kWrite || call.call == base::FileCall::kAllocate;
      return base::Fault{Errc::kNoSpace};
    });
    const Status done = restore_copy();
    if (done) {
      EXPECT_TRUE(has_data(kRestored));
    } else if (needed_space || disk_->exists("/copy/db")) {
      EXPECT_TRUE(is_copy_unchanged());
    } else {
      EXPECT_TRUE(has_data(kKept));
      EXPECT_NE(done.error().detail.find(kKept), std::string::npos);
    }
  }
}

// The next restore removes member.tmp, so a file in that directory does not count.
TEST_F(RestoreFromCopy, KeepsTheDataWheneverThePowerIsLost) {
  const base::CrashPolicy keep_only_names_of_copy = [](const base::Unsynced& item) {
    const bool is_name = item.what == base::Unsynced::What::kName;
    return is_name && item.path.starts_with("/copy") ? item.changes : 0;
  };
  for (std::uint64_t number = count_calls(); number > 0; --number) {
    reset_disk();
    disk_->lose_power_at(number);
    (void)restore_copy();
    const auto stopped = std::move(disk_);
    for (const auto& policy : {base::keep_all(), base::lose_all(), keep_only_names_of_copy}) {
      disk_ = stopped->after_crash(policy);
      EXPECT_TRUE(disk_->exists("/copy/db") ? is_copy_unchanged()
                                            : has_data(kKept) || has_data(kRestored))
          << number;
    }
  }
}

TEST_F(RestoreFromCopy, LeavesTheCopyWhenItIsCanceledLate) {
  EXPECT_FALSE(restore_copy([&](std::uint64_t, std::uint64_t) -> Status {
    if (!disk_->exists("/etcd/member.tmp/wal")) return {};
    return fail(Errc::kStopped, "interrupted");
  }));
  EXPECT_TRUE(is_copy_unchanged());
  EXPECT_FALSE(disk_->exists("/etcd"));
}

}  // namespace
}  // namespace etcd::utl
