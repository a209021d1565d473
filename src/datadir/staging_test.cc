// These tests use real directories and mounts. utl/replacement_test.cc has the power losses.
#include "datadir/staging.h"
#include "datadir/replace_db.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/whole_file.h"
#include "datadir/contents.h"
#include "datadir/kept_files.h"

namespace etcd::datadir {
namespace {

constexpr const char* kSegment = "/0000000000000001-0000000000000009.wal";

// The parameter is the directory that is on a disk of its own.
class OwnDisk : public ::testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    if (::unshare(CLONE_NEWNS) != 0 || ::mount("", "/", "", MS_REC | MS_PRIVATE, nullptr) != 0)
      GTEST_SKIP() << "this user may not mount";
    std::filesystem::create_directories(root_);
    ASSERT_EQ(::mount("disk", root_.c_str(), "tmpfs", 0, nullptr), 0);
    std::filesystem::create_directories(root_ + GetParam());
    ASSERT_EQ(::mount("disk", (root_ + GetParam()).c_str(), "tmpfs", 0, nullptr), 0);
    write_member(paths_, "old");
    std::ofstream(paths_.wal + "/backup.db") << "foreign";
  }
  void TearDown() override {
    ::umount2(root_.c_str(), MNT_DETACH);
    ::rmdir(root_.c_str());
  }

  static void write_member(const Paths& paths, const std::string& text) {
    for (const std::string& one : {paths.snap, paths.wal}) std::filesystem::create_directories(one);
    for (const std::string& one : {paths.db, paths.wal + kSegment, paths.archive_writers()})
      std::ofstream(one) << text;
  }
  std::string read(const std::string& path) {
    return base::read_whole_file(*files_, path).value_or("missing");
  }
  int count_files_with(const std::string& text) {
    int count = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root_))
      count += entry.is_regular_file() && read(entry.path()) == text ? 1 : 0;
    return count;
  }

  const std::unique_ptr<base::FileSystem> files_ = base::posix_file_system();
  const std::string root_ = ::testing::TempDir() + "staging." + std::to_string(::getpid());
  const Paths paths_{root_ + "/d", GetParam().starts_with("/log") ? root_ + "/log/wal/" : ""};
};

INSTANTIATE_TEST_SUITE_P(Mounts, OwnDisk,
                         ::testing::Values("/d", "/d/member", "/d/member/snap", "/d/member/wal",
                                           "/log", "/log/wal"));

TEST_P(OwnDisk, InstallsARestoreAndKeepsTheOldFiles) {
  for (const char* text : {"first", "second"}) {
    Staging staging(*files_, paths_, "T");
    ASSERT_TRUE(staging.begin());
    write_member(staging.built(), text);
    const auto kept = staging.install();
    ASSERT_TRUE(kept) << describe(kept.error());
    EXPECT_FALSE(kept->empty());
    for (const std::string& one : {paths_.db, paths_.wal + kSegment, paths_.archive_writers()})
      EXPECT_EQ(read(one), text) << one;
  }
  for (const char* text : {"old", "first", "second"}) EXPECT_EQ(count_files_with(text), 3) << text;
  EXPECT_EQ(read(paths_.wal + "/backup.db"), "foreign");
  EXPECT_FALSE(files_->exists(paths_.restore_marker()));
}

TEST_P(OwnDisk, ResumesFromTheMarkerOfCommit55bb0f70) {
  Staging staging(*files_, paths_, "T");
  ASSERT_TRUE(staging.begin());
  write_member(staging.built(), "new");
  std::ofstream(paths_.restore_marker()) << "T\nkeeping\n";
  ASSERT_TRUE(Staging::resume(*files_, paths_));
  EXPECT_EQ(read(paths_.db), "new");
  EXPECT_EQ(count_files_with("old"), 3);
}

TEST_P(OwnDisk, KeepsTheFilesThatARepairReplaces) {
  KeptFiles kept(*files_, paths_);
  std::ofstream(paths_.new_db()) << "new";
  ASSERT_TRUE(replace_db(*files_, *judge_replacement(Cause::kDamagedDb, Containment::kProven),
                         {paths_.db, paths_.new_db(), kept.directory_for_db(1), "a bad page"}));
  EXPECT_EQ(read(paths_.db), "new");
  EXPECT_EQ(read(kept.find(1).value() + "/db"), "old");
  ASSERT_TRUE(kept.set_aside(*judge_replacement(Cause::kNewId, Containment::kUnknown), 2));
  EXPECT_FALSE(kept.find(1));
  EXPECT_FALSE(inspect(*files_, paths_, {}).has_data);
  EXPECT_EQ(read(paths_.db), "");
  EXPECT_EQ(read(kept.find(2).value() + "/snap/db"), "new");
  EXPECT_EQ(count_files_with("old"), 2);
  EXPECT_EQ(read(paths_.wal + "/backup.db"), "foreign");
}

TEST_P(OwnDisk, LocksTheDirectoryUntilADiskCoversIt) {
  const auto first = lock(*files_, paths_).value();
  EXPECT_EQ(lock(*files_, paths_).error().code, Errc::kLocked);
  EXPECT_TRUE(first->is_current());
  ASSERT_EQ(::mount("disk", paths_.data.c_str(), "tmpfs", 0, nullptr), 0);
  EXPECT_FALSE(first->is_current());
  EXPECT_TRUE(lock(*files_, paths_));
}

}  // namespace
}  // namespace etcd::datadir
