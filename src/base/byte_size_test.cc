#include "base/byte_size.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "base/rng.h"

namespace etcd::base {
namespace {

TEST(ByteSize, ReadsTheUnitsOfKubernetesAndOfPeople) {
  const std::pair<const char*, std::uint64_t> sizes[] = {{"0", 0},
                                                         {"67108864", 64 << 20},
                                                         {"0x1B", 27},
                                                         {"1_000", 1000},
                                                         {"100B", 100},
                                                         {"2k", 2000},
                                                         {"512Mi", 512 << 20},
                                                         {"512MiB", 512 << 20},
                                                         {"512 mib", 512 << 20},
                                                         {"512M", 512'000'000},
                                                         {"1GB", 1'000'000'000},
                                                         {"1.5Gi", 1536 << 20},
                                                         {"0.05G", 50'000'000},
                                                         {"2Ti", std::uint64_t{2} << 40}};
  for (const auto& [text, bytes] : sizes)
    EXPECT_EQ(parse_byte_size(text).value_or(1), bytes) << text;
}

TEST(ByteSize, RejectsAnythingElse) {
  for (const char* text :
       {"", "Mi", "-1Mi", "1.5", "1.Mi", ".5Gi", "1.2.3G", "512m", "1Xi", "1Mii", "1iB", "1GBB",
        "1,5G", "1.0000001G", "99999999999Ti", "99999999999999999999"})
    EXPECT_FALSE(parse_byte_size(text)) << text;
}

TEST(ByteSize, FindsNoSizeInRandomTextWithoutALeadingDigit) {
  Rng rng(1);
  for (int round = 0; round < 20'000; ++round) {
    constexpr std::string_view kLetters = "0199.. -kMGTiBb\xff";
    std::string text;
    for (std::uint64_t left = rng.below(8); left > 0; --left)
      text += kLetters[rng.below(kLetters.size())];
    EXPECT_TRUE(!parse_byte_size(text) || (text[0] >= '0' && text[0] <= '9')) << text;
  }
}

}  // namespace
}  // namespace etcd::base
