#include "base/steady_write_back.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace etcd::base {
namespace {

using Cache = SteadyWriteBack::Cache;

constexpr std::uint64_t kMegabyte = 1 << 20;

// Counts how often the disk was told to write, and can be slow or broken.
class CountingFile : public File {
 public:
  Status keep_writing_back() override {
    ++calls;
    if (blocks_until.valid()) blocks_until.wait();
    return result;
  }
  void forget_cached(std::uint64_t size) override { forgotten = size; }
  Result<std::size_t> pread(std::uint64_t, char*, std::size_t) override { return 0; }
  Status pwrite(std::uint64_t, std::string_view) override { return {}; }
  Status pwritev(std::uint64_t, const std::vector<std::string_view>&) override { return {}; }
  Status sync_data() override { return {}; }
  Status sync() override { return {}; }
  Status truncate(std::uint64_t) override { return {}; }
  Status allocate(std::uint64_t) override { return {}; }
  Result<std::uint64_t> size() override { return 0; }
  Status try_lock() override { return {}; }
  Result<std::unique_ptr<Mapping>> map(std::size_t) override { return fail(Errc::kUnsupported); }
  const std::string& path() const override { return path_; }

  std::atomic<int> calls = 0;
  std::uint64_t forgotten = 0;
  std::shared_future<void> blocks_until;
  Status result;

 private:
  std::string path_ = "file";
};

TEST(SteadyWriteBack, BeginsOnceForEachStep) {
  CountingFile file;
  SteadyWriteBack write_back(file, Cache::kKeep);
  for (std::uint64_t size = 1; size <= 64; ++size) {
    ASSERT_TRUE(write_back.note(size * kMegabyte));
    ASSERT_TRUE(size % 32 != 0 || write_back.finish());
  }
  EXPECT_EQ(file.calls, 2);
  EXPECT_EQ(file.forgotten, 0U);
}

// The system cannot drop pages that the disk is still writing.
TEST(SteadyWriteBack, ForgetsOnlyWhatItHasWaitedFor) {
  CountingFile file;
  SteadyWriteBack write_back(file, Cache::kForget);
  for (std::uint64_t size = 32; size <= 96; size += 32) {
    ASSERT_TRUE(write_back.note(size * kMegabyte));
    ASSERT_TRUE(write_back.finish());
    EXPECT_EQ(file.forgotten, (size - 32) * kMegabyte);
  }
}

TEST(SteadyWriteBack, DoesNotWaitForABusyDisk) {
  CountingFile file;
  std::promise<void> is_written;
  file.blocks_until = is_written.get_future().share();
  SteadyWriteBack write_back(file, Cache::kKeep);
  for (std::uint64_t size = 32; size < 160; size += 32)
    ASSERT_TRUE(write_back.note(size * kMegabyte));
  is_written.set_value();
  ASSERT_TRUE(write_back.finish());
  EXPECT_EQ(file.calls, 1);
}

TEST(SteadyWriteBack, ReportsLostBytesAtTheNextStepOrAtTheEnd) {
  CountingFile file;
  file.result = fail(Errc::kIo, "the disk is broken");
  SteadyWriteBack write_back(file, Cache::kKeep);
  ASSERT_TRUE(write_back.note(32 * kMegabyte));
  EXPECT_EQ(write_back.note(160 * kMegabyte).error().code, Errc::kIo);
  ASSERT_TRUE(write_back.note(192 * kMegabyte));
  EXPECT_EQ(write_back.finish().error().code, Errc::kIo);
  EXPECT_TRUE(write_back.finish());
}

}  // namespace
}  // namespace etcd::base
