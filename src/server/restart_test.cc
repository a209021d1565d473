#include "server/restart.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/testing/emulator.h"
#include "rpc/channel.h"

namespace etcd::server {
namespace {

bool counts_as_unreadable(int code, void* address) {
  siginfo_t info = {};
  info.si_code = code;
  info.si_addr = address;
  return is_unreadable_page(info);
}

TEST(UnreadablePage, IsRecognizedWithTheCodeOfLinuxOrOfGVisor) {
  if (base::is_emulated()) GTEST_SKIP() << "an emulator reads the page itself, and crashes";
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  const rpc::Descriptor file(::memfd_create("db", MFD_CLOEXEC));
  ASSERT_EQ(::ftruncate(file.get(), static_cast<off_t>(page)), 0);
  auto* const db =
      static_cast<char*>(::mmap(nullptr, 2 * page, PROT_READ, MAP_SHARED, file.get(), 0));
  ASSERT_NE(db, MAP_FAILED);
  char* const past_the_file = db + page + 7;
  EXPECT_TRUE(counts_as_unreadable(BUS_ADRERR, past_the_file));
  EXPECT_TRUE(counts_as_unreadable(SEGV_MAPERR, past_the_file));
  EXPECT_FALSE(counts_as_unreadable(SI_USER, past_the_file));
  EXPECT_FALSE(counts_as_unreadable(BUS_ADRALN, db + page - 1));
  EXPECT_FALSE(counts_as_unreadable(BUS_ADRALN, nullptr));
  EXPECT_EQ(::munmap(db, 2 * page), 0);
}

}  // namespace
}  // namespace etcd::server
