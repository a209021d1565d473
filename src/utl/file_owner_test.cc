#include "utl/file_owner.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>

namespace etcd::utl {
namespace {

TEST(FileOwners, GuessesNoOwnerForAPathBelowAFile) {
  EXPECT_TRUE(nearest_owner("missing/member"));
  const auto owner = nearest_owner("README.md/member");
  ASSERT_FALSE(owner);
  EXPECT_TRUE(owner.error().detail.starts_with("stat README.md/member: "));
}

TEST(FileOwners, DoesNotFollowASymbolicLink) {
  std::string folder = ::testing::TempDir() + "owner-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const std::string link = folder + "/link";
  ASSERT_EQ(::symlink(".", link.c_str()), 0);
  const FileOwner self{::geteuid(), ::getegid()};
  EXPECT_TRUE(set_owner(folder, self));
  const Status refused = set_owner(link, self);
  EXPECT_TRUE(!refused && refused.error().detail.starts_with("chown " + link));
  EXPECT_TRUE(::unlink(link.c_str()) == 0 && ::rmdir(folder.c_str()) == 0);
}

}  // namespace
}  // namespace etcd::utl
