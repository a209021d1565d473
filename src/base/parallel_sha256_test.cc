#include "base/parallel_sha256.h"

#include <gtest/gtest.h>

#include "base/testing/no_threads.h"

namespace etcd::base {
namespace {

TEST(ParallelSha256, EqualsTheDigestOfAllBytes) {
  std::string all;
  ParallelSha256 digest;
  for (int i = 0; i < 30; ++i) {  // more than may wait
    for (std::size_t size : {0, 1, 100'000, 3}) {
      std::string part(size, static_cast<char>('a' + i));
      all += part;
      digest.update(std::move(part));
    }
  }
  EXPECT_EQ(digest.finish(), sha256(all));
  EXPECT_EQ(ParallelSha256().finish(), sha256(""));
}

void hash_with_returned_parts() {
  std::string all;
  ParallelSha256 digest;
  std::string part;
  int returned = 0;
  for (int i = 0; i < 30; ++i) {
    part.assign(100'000, static_cast<char>('a' + i));
    all += part;
    part = digest.update(std::move(part));
    returned += part.empty() ? 0 : 1;
  }
  EXPECT_EQ(digest.finish(), sha256(all));
  EXPECT_GE(returned, 22);  // eight may wait
}

TEST(ParallelSha256, ReturnsOnlyPartsThatAreHashed) {
  hash_with_returned_parts();
}

TEST(ParallelSha256, IsRightWhereTheSystemRefusesThreads) {
  const NoThreads no_threads;
  hash_with_returned_parts();
}

TEST(ParallelSha256, MayBeGivenUpAtAnyTime) {
  ParallelSha256 digest;
  for (int i = 0; i < 5; ++i) digest.update(std::string(1'000'000, 'a'));
}

}  // namespace
}  // namespace etcd::base
