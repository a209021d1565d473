#include "base/holes.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>

#include "base/file.h"

namespace etcd::base {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

class HolesTest : public ::testing::Test {
 protected:
  HolesTest() {
    std::string name = ::testing::TempDir() + "etcd_holes_XXXXXX";
    folder_ = ::mkdtemp(name.data());
    file_ = files_->open(join_path(folder_, "file"), OpenMode::kCreate).value();
  }
  ~HolesTest() override { (void)files_->remove_all(folder_); }

  std::uint64_t allocated_bytes() const {
    struct stat found {};
    EXPECT_EQ(::stat(file_->path().c_str(), &found), 0);
    return static_cast<std::uint64_t>(found.st_blocks) * S_BLKSIZE;
  }

  std::string content() {
    std::string bytes(file_->size().value(), '?');
    EXPECT_EQ(file_->pread(0, bytes.data(), bytes.size()), bytes.size());
    return bytes;
  }

  const std::unique_ptr<FileSystem> files_ = posix_file_system();
  std::string folder_;
  std::unique_ptr<File> file_;
};

TEST_F(HolesTest, AllocatesHolesBeforeBetweenAndBehindTheData) {
  ASSERT_TRUE(file_->pwrite(kMiB, "first"));
  ASSERT_TRUE(file_->pwrite(2 * kMiB, "second"));
  ASSERT_TRUE(file_->truncate(3 * kMiB + 1));
  const std::string before = content();
  ASSERT_LT(allocated_bytes(), kMiB);

  ASSERT_TRUE(allocate_holes(file_->path()));
  EXPECT_GT(allocated_bytes(), 3 * kMiB);
  EXPECT_TRUE(content() == before);
}

TEST_F(HolesTest, TakesNothingIfTheHolesDoNotFit) {
  ASSERT_TRUE(file_->truncate(std::filesystem::space(folder_).capacity + kMiB));
  const Status allocated = allocate_holes(file_->path());
  ASSERT_FALSE(allocated);
  EXPECT_EQ(allocated.error().code, Errc::kNoSpace);
  EXPECT_EQ(allocated_bytes(), 0U);
}

}  // namespace
}  // namespace etcd::base
