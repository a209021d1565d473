#include "base/percent.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace etcd::base {
namespace {

TEST(Percent, EncodesAllButUnreservedCharacters) {
  EXPECT_EQ(percent_encode("a/B-._~ +\xc3\xa9"), "a%2FB-._~%20%2B%C3%A9");
  EXPECT_EQ(percent_encode("a/b c", "/"), "a/b%20c");
}

TEST(Percent, RejectsIncompleteEscapes) {
  for (const char* text : {"%", "a%4", "%zz", "%41%"}) EXPECT_FALSE(percent_decode(text)) << text;
}

TEST(Percent, DecodesWhatItEncodes) {
  Rng random(1);
  for (int round = 0; round < 1000; ++round) {
    std::string bytes(random.below(20), 0);
    for (char& byte : bytes) byte = static_cast<char>(random.next());
    ASSERT_EQ(percent_decode(percent_encode(bytes, kPlainInPath)), bytes);
  }
}

}  // namespace
}  // namespace etcd::base
