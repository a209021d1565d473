// Most tests use real directories and mounts. utl/restore/replacement_test.cc has the power losses.
#include "datadir/staging.h"
#include "datadir/replace_db.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/disk_of.h"
#include "base/testing/crash_fs.h"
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

TEST_P(OwnDisk, DoesNotResumeWithoutTheNewFilesOrAValidMarker) {
  Staging staging(*files_, paths_, "T");
  ASSERT_TRUE(staging.begin());
  const Paths built = staging.built();
  for (const std::string& missing : {built.db, built.wal + kSegment, built.wal, std::string()}) {
    write_member(built, "new");
    std::ofstream(paths_.restore_marker()) << (missing.empty() ? "../T" : "T") << "\nkeeping\n";
    if (!missing.empty()) std::filesystem::remove_all(missing);
    EXPECT_FALSE(Staging::resume(*files_, paths_)) << missing;
    EXPECT_EQ(read(paths_.db) + read(paths_.wal + kSegment), "oldold");
  }
}

TEST_P(OwnDisk, RecognizesAnUnfinishedRestoreOfARepair) {
  Staging staging(*files_, paths_, std::string(kRepairLabel));
  ASSERT_TRUE(staging.begin());
  write_member(staging.built(), "new");
  std::ofstream(paths_.restore_marker()) << kRepairLabel << "\nkeeping\n";
  EXPECT_EQ(inspect(*files_, paths_, {}).restore, UnfinishedRestore::kOfRepair);
}

TEST_P(OwnDisk, NeedsSpaceForANewMemberOnEachDisk) {
  const auto fits_unless_full = [&](const std::string& full) {
    return KeptFiles(*files_, paths_).check_space_for_new_member([&](const std::string& directory) {
      return base::disk_of(directory) == base::disk_of(full) ? 0 : UINT64_MAX;
    });
  };
  std::ofstream(paths_.db) << std::string(4096, 'x');
  EXPECT_TRUE(fits_unless_full("/"));
  EXPECT_FALSE(fits_unless_full(paths_.snap));
  EXPECT_FALSE(fits_unless_full(paths_.wal));
}

TEST_P(OwnDisk, KeepsEachCopyInASetOfItsOwn) {
  KeptFiles kept(*files_, paths_);
  for (const char* text : {"first", "second"}) {
    std::ofstream(paths_.recovery_db()) << text;
    EXPECT_EQ(read(kept.keep_copy(paths_.recovery_db(), 1, {}).value() + "/db"), text);
  }
  EXPECT_EQ(kept.kept_for_good().size(), 2U);
  EXPECT_EQ(count_files_with("first"), 1);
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

class DiskWithoutLinks : public base::CrashFs {
 public:
  Status link(const std::string&, const std::string&) override { return fail(Errc::kUnsupported); }

  void write_member(const Paths& paths, const std::string& text) {
    ASSERT_TRUE(make_directories(paths.snap) && make_directories(paths.wal) &&
                write_atomically(*this, paths.db, text) &&
                write_atomically(*this, paths.wal + kSegment, text));
  }
  std::string read_member(const Paths& paths) const {
    return contents(paths.db) + contents(paths.wal + kSegment);
  }
};

TEST(Staging, FinishesAfterAKillAtEachStepWithoutHardLinks) {
  const Paths paths("/d");
  bool is_done = false;
  for (std::uint64_t operation = 1; !is_done; ++operation) {
    DiskWithoutLinks disk;
    disk.write_member(paths, "old");
    Staging staging(disk, paths, "2027");
    ASSERT_TRUE(staging.begin());
    disk.write_member(staging.built(), "new");
    disk.lose_power_at(disk.operations() + operation);
    is_done = staging.install().has_value();
    disk.crash(base::keep_all());
    if (Staging::can_resume(disk, paths)) {
      const auto resumed = Staging::resume(disk, paths);
      ASSERT_TRUE(resumed) << operation << ": " << describe(resumed.error());
    } else if (!is_done && disk.read_member(paths) == "oldold") {
      continue;
    }
    EXPECT_EQ(disk.read_member(paths), "newnew");
    EXPECT_EQ(disk.read_member(Staging::kept_members(disk, paths).at(0)), "oldold");
  }
}

}  // namespace
}  // namespace etcd::datadir
