#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <thread>

#include "base/file.h"

namespace etcd::base {
namespace {

class PosixFileTest : public ::testing::Test {
 protected:
  PosixFileTest() {
    std::string name = ::testing::TempDir() + "etcd_file_XXXXXX";
    folder_ = ::mkdtemp(name.data());
  }
  ~PosixFileTest() override { (void)fs_->remove_all(folder_); }

  std::string at(const std::string& name) const { return join_path(folder_, name); }
  std::unique_ptr<File> open(const std::string& name, OpenMode mode = OpenMode::kCreate) {
    auto file = fs_->open(at(name), mode);
    EXPECT_TRUE(file) << describe(file.error());
    return std::move(*file);
  }
  static std::string read(File& file, std::uint64_t offset, std::size_t size) {
    std::string out(size, '?');
    const auto got = file.pread(offset, out.data(), size);
    EXPECT_TRUE(got);
    out.resize(got.value_or(0));
    return out;
  }

  std::unique_ptr<FileSystem> fs_ = posix_file_system();
  std::string folder_;
};

TEST_F(PosixFileTest, WhatCannotBeWrittenBackAheadIsLeftToTheSync) {
  auto device = fs_->open("/dev/null", OpenMode::kReadWrite);
  ASSERT_TRUE(device);
  EXPECT_TRUE((*device)->write_back());
  EXPECT_TRUE((*device)->keep_writing_back());
}

TEST_F(PosixFileTest, WhatIsWrittenIsReadBack) {
  auto file = open("a");
  ASSERT_TRUE(file->pwrite(3, "hello"));
  EXPECT_EQ(read(*file, 0, 100), std::string("\0\0\0hello", 8));
  EXPECT_EQ(read(*file, 6, 1), "l");
  EXPECT_EQ(read(*file, 8, 10), "");
  EXPECT_EQ(file->size(), 8u);
  EXPECT_TRUE(file->keep_writing_back());
  EXPECT_TRUE(file->write_back());
  EXPECT_TRUE(file->sync_data());
  EXPECT_TRUE(file->sync());
  EXPECT_TRUE(fs_->sync_directory(folder_));
}

TEST_F(PosixFileTest, LosesNoWriteWhenItForgetsItsCache) {
  auto file = open("a");
  const std::string bytes(100'000, 'x');
  ASSERT_TRUE(file->pwrite(0, bytes));
  file->forget_cached(bytes.size());
  EXPECT_EQ(read(*file, 0, bytes.size()), bytes);
}

// The errno of each kind of pread(), or 0 if it works. Only direct reads ask for whole blocks here.
struct ReadErrors {
  std::uint32_t direct = 0;
  std::uint32_t cached = 0;
};

// The filter stays until the calling thread exits. Returns false where seccomp is not available.
bool fail_reads_of_this_thread(const ReadErrors& errors) {
  const auto outcome = [](std::uint32_t error) {
    return error == 0 ? SECCOMP_RET_ALLOW : SECCOMP_RET_ERRNO | error;
  };
  std::array<sock_filter, 7> steps = {{
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 4, SYS_pread64},
      {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, args[2])},
      {BPF_JMP | BPF_JSET | BPF_K, 1, 0, 4095},
      {BPF_RET | BPF_K, 0, 0, outcome(errors.direct)},
      {BPF_RET | BPF_K, 0, 0, outcome(errors.cached)},
      {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
  }};
  const sock_fprog program{steps.size(), steps.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

class UncachedReadTest : public PosixFileTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(file_->pwrite(5000, "hello") && file_->sync());
    const int direct = ::open(at("a").c_str(), O_RDONLY | O_DIRECT);
    if (direct < 0) GTEST_SKIP() << "the file system has no direct reads";
    ::close(direct);
    if (!read_with({}, 0, 1)) GTEST_SKIP() << "seccomp is not available";
  }

  // Returns the bytes, or "error".
  std::optional<std::string> read_with(const ReadErrors& errors, std::uint64_t offset,
                                       std::size_t size) {
    std::optional<std::string> result;
    std::thread([&] {
      if (!fail_reads_of_this_thread(errors)) return;
      std::string out(size, '?');
      const auto got = file_->pread_uncached(offset, out.data(), size);
      result = got ? out.substr(0, *got) : "error";
    }).join();
    return result;
  }

  std::unique_ptr<File> file_ = open("a");
};

TEST_F(UncachedReadTest, ReportsEachErrorOfTheDisk) {
  for (const std::uint32_t error : std::array<std::uint32_t, 4>{EIO, ENODATA, EILSEQ, EREMOTEIO})
    EXPECT_EQ(read_with({.direct = error}, 5000, 5), "error") << error;
}

TEST_F(UncachedReadTest, UsesTheCacheWhereADirectReadIsNotPossible) {
  for (const std::uint32_t error : std::array<std::uint32_t, 3>{EINVAL, EOPNOTSUPP, ENOMEM})
    EXPECT_EQ(read_with({.direct = error}, 5000, 5), "hello") << error;
}

TEST_F(UncachedReadTest, ReadsTheEndOfAFileFromTheDisk) {
  EXPECT_EQ(read_with({.cached = EIO}, 5001, 10'000), "ello");
  EXPECT_EQ(read_with({.cached = EIO}, 5005, 10), "");
  EXPECT_EQ(read_with({.cached = EIO}, 0, 10'000), std::string(5000, '\0') + "hello");
}

TEST_F(PosixFileTest, PiecesAreWrittenOneAfterTheOther) {
  std::vector<std::string_view> pieces(3000, "ab");  // more than one system call takes
  pieces.insert(pieces.begin() + 1, "");
  pieces.push_back("end");
  auto file = open("a");
  ASSERT_TRUE(file->pwritev(1, pieces));
  EXPECT_EQ(file->size(), 1u + 6000 + 3);
  EXPECT_EQ(read(*file, 5999, 100), "ab" "end");
}

TEST_F(PosixFileTest, NewFilesAndFoldersAreTheOwnersAlone) {
  open("a");
  ASSERT_TRUE(fs_->make_directories(at("x/y/z")));
  ASSERT_TRUE(fs_->make_directories(at("x/y/z")));
  struct stat info {};
  ASSERT_EQ(::stat(at("a").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0600u);
  ASSERT_EQ(::stat(at("x/y").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0700u);
}

TEST_F(PosixFileTest, OpenModesSayWhatMustBeThere) {
  EXPECT_EQ(fs_->open(at("a"), OpenMode::kRead).error().code, Errc::kNotExist);
  EXPECT_EQ(fs_->open(at("a"), OpenMode::kReadWrite).error().code, Errc::kNotExist);
  ASSERT_TRUE(open("a", OpenMode::kCreateNew)->pwrite(0, "old"));
  EXPECT_EQ(fs_->open(at("a"), OpenMode::kCreateNew).error().code, Errc::kExists);
  EXPECT_EQ(read(*open("a", OpenMode::kCreate), 0, 9), "old");
  EXPECT_EQ(read(*open("a", OpenMode::kCreateTruncate), 0, 9), "");
  EXPECT_EQ(fs_->open(at("none/a"), OpenMode::kCreate).error().detail, "open " + at("none/a") + ": no such file or directory");
}

TEST_F(PosixFileTest, TruncateAndAllocateSetTheSize) {
  auto file = open("a");
  ASSERT_TRUE(file->pwrite(0, "hello"));
  ASSERT_TRUE(file->allocate(10'000));
  EXPECT_EQ(file->size(), 10'000u);
  EXPECT_EQ(read(*file, 0, 6), std::string("hello\0", 6));
  ASSERT_TRUE(file->allocate(100));
  EXPECT_EQ(file->size(), 10'000u);
  ASSERT_TRUE(file->truncate(2));
  EXPECT_EQ(read(*file, 0, 9), "he");
}

TEST_F(PosixFileTest, IsPrivateWithoutANameAndWithoutOtherUsers) {
  auto file = open("a");
  EXPECT_FALSE(file->is_private());
  ASSERT_EQ(::link(at("a").c_str(), at("backup").c_str()), 0);
  ASSERT_TRUE(fs_->remove(at("a")));
  EXPECT_FALSE(file->is_private()) << "a hard link leads to it";
  auto reader = open("backup", OpenMode::kRead);
  ASSERT_TRUE(fs_->remove(at("backup")));
  EXPECT_FALSE(file->is_private()) << "a reader has it open";
  reader.reset();
  EXPECT_TRUE(file->is_private());
}

TEST_F(PosixFileTest, NoticesAnotherReaderButNotItsOwnMapping) {
  auto file = open("a");
  ASSERT_TRUE(file->pwrite(0, "hello"));
  const auto mapping = file->map(1 << 20);
  ASSERT_TRUE(mapping);
  EXPECT_FALSE(file->is_open_elsewhere());
  auto reader = open("a", OpenMode::kRead);
  EXPECT_TRUE(file->is_open_elsewhere());
  reader.reset();
  EXPECT_FALSE(file->is_open_elsewhere());
}

// As NFS 4 does, the filter answers each F_SETLEASE with EAGAIN. It holds for its thread alone.
TEST_F(PosixFileTest, SeesNoOtherUserWhereNoFileGetsALease) {
  const auto file = open("a");
  std::optional<bool> is_open_elsewhere;
  std::thread([&] {
    std::array<sock_filter, 6> steps = {
        {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fcntl, 0, 3),
         BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, args[1])),
         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, F_SETLEASE, 0, 1),
         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EAGAIN),
         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
    const sock_fprog program{.len = steps.size(), .filter = steps.data()};
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
        ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0)
      is_open_elsewhere = file->is_open_elsewhere();
  }).join();
  if (!is_open_elsewhere) GTEST_SKIP() << "no seccomp filters here";
  EXPECT_FALSE(*is_open_elsewhere);
}

TEST_F(PosixFileTest, ALockExcludesOtherOpenFilesUntilClosed) {
  auto first = open("a");
  auto second = open("a");
  ASSERT_TRUE(first->try_lock());
  EXPECT_EQ(second->try_lock().error().code, Errc::kLocked);
  first.reset();
  EXPECT_TRUE(second->try_lock());
}

TEST_F(PosixFileTest, SharesTheLockOfReadersButNotOfWriters) {
  const auto writer = open("a");
  const auto reader = open("a", OpenMode::kRead);
  const auto other_reader = open("a", OpenMode::kRead);
  ASSERT_TRUE(reader->try_lock());
  EXPECT_TRUE(other_reader->try_lock());
  EXPECT_EQ(writer->try_lock().error().code, Errc::kLocked);
}

TEST_F(PosixFileTest, AMappingShowsLaterWritesAndGrowth) {
  auto file = open("a");
  ASSERT_TRUE(file->pwrite(0, "one"));
  auto mapping = file->map(1 << 20);
  ASSERT_TRUE(mapping);
  const char* data = (*mapping)->data();
  EXPECT_EQ(std::string_view(data, 3), "one");
  ASSERT_TRUE(file->pwrite(0, "two"));
  ASSERT_TRUE(file->pwrite(500'000, "far"));
  EXPECT_EQ(std::string_view(data, 3), "two");
  EXPECT_EQ(std::string_view(data + 500'000, 3), "far");
  EXPECT_EQ((*mapping)->reserved(), 1u << 20);
}

TEST_F(PosixFileTest, NamesAreListedRenamedAndRemoved) {
  open("b");
  open("a");
  ASSERT_TRUE(fs_->make_directory(at("d")));
  EXPECT_EQ(fs_->make_directory(at("d")).error().code, Errc::kExists);
  EXPECT_EQ(*fs_->list(folder_), (std::vector<std::string>{"a", "b", "d"}));
  ASSERT_TRUE(fs_->rename(at("a"), at("b")));
  EXPECT_EQ(*fs_->list(folder_), (std::vector<std::string>{"b", "d"}));
  ASSERT_TRUE(fs_->remove(at("b")));
  EXPECT_EQ(fs_->remove(at("b")).error().code, Errc::kNotExist);
  open("d/inside");
  EXPECT_FALSE(fs_->remove(at("d")));
  ASSERT_TRUE(fs_->remove_all(at("d")));
  ASSERT_TRUE(fs_->remove_all(at("d")));
  EXPECT_FALSE(fs_->exists(at("d")));
  EXPECT_EQ(fs_->list(at("d")).error().code, Errc::kNotExist);
  EXPECT_EQ(fs_->file_size(at("d")).error().code, Errc::kNotExist);
}

TEST_F(PosixFileTest, DoesNotTakeAPathThatCannotBeReadForAMissingOne) {
  std::filesystem::create_symlink("loop", at("loop"));
  EXPECT_TRUE(fs_->exists(at("loop/db")));
  open("f");
  EXPECT_FALSE(fs_->exists(at("f/db")));
  EXPECT_FALSE(fs_->exists(at("none/db")));
}

// In a process of its own, which is not root. /proc is not synced by anybody.
[[noreturn]] void sync_folders_of_others(FileSystem& fs, const std::string& unreadable) {
  constexpr uid_t kNobody = 65534;
  if (::geteuid() == 0 && ::setuid(kNobody) != 0) ::_exit(2);
  ::_exit(fs.sync_directory(unreadable) && fs.sync_directory("/proc") ? 0 : 1);
}

TEST_F(PosixFileTest, SyncsNoFolderThatThisProcessMayNotUse) {
  ASSERT_EQ(::chmod(folder_.c_str(), 0711), 0);
  ASSERT_TRUE(fs_->make_directory(at("others")));
  ASSERT_EQ(::chmod(at("others").c_str(), 0111), 0);
  EXPECT_EXIT(sync_folders_of_others(*fs_, at("others")), testing::ExitedWithCode(0), "");
  ASSERT_EQ(::chmod(at("others").c_str(), 0700), 0);
  EXPECT_FALSE(fs_->sync_directory(at("none")));
}

TEST_F(PosixFileTest, AFileInTheWayOfAFolderIsAnError) {
  open("f");
  EXPECT_FALSE(fs_->make_directories(at("f")));
  EXPECT_FALSE(fs_->make_directories(at("f/g")));
}

TEST(Path, PartsAreJoinedAndTakenApart) {
  EXPECT_EQ(join_path("a", "b"), "a/b");
  EXPECT_EQ(join_path("a/", "b"), "a/b");
  EXPECT_EQ(join_path("/", "b"), "/b");
  EXPECT_EQ(join_path("", "b"), "b");
  EXPECT_EQ(parent_path("a/b/c"), "a/b");
  EXPECT_EQ(parent_path("a/b/"), "a");
  EXPECT_EQ(parent_path("a"), ".");
  EXPECT_EQ(parent_path("/a"), "/");
  EXPECT_EQ(parent_path("/"), "/");
}

TEST_F(PosixFileTest, GivesAnErrorItsPathAndErrno) {
  const Error missing = fs_->sync_directory(at("missing")).error();
  EXPECT_EQ(missing.path, at("missing"));
  EXPECT_EQ(missing.error_number, ENOENT);
  const auto holder = open("db");
  ASSERT_TRUE(holder->try_lock());
  EXPECT_EQ(open("db")->try_lock().error().path, at("db"));
}

}  // namespace
}  // namespace etcd::base
