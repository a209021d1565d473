#include "tls/ca_expiry.h"

#include <gtest/gtest.h>

#include <cmath>
#include <ctime>
#include <utility>

#include "tls/testing/authority.h"
#include "tls/testing/made.h"

namespace etcd::tls {
namespace {

class CaExpiryTest : public ::testing::Test {
 protected:
  using Made = testing::Made;
  using Days = std::pair<long, long>;  // Of the issuers and of the trusted CAs; 0 stands for none.

  static Made ca(const std::string& name, int days, const Made* issuer = nullptr,
                 KeyPtr key = testing::new_key()) {
    testing::Recipe recipe = testing::authority(name);
    recipe.valid_from_days = -9;
    recipe.valid_until_days = days;
    return testing::make(recipe, issuer, std::move(key));
  }
  static Made leaf_of(const Made& issuer) {
    return testing::make({.valid_until_days = 365}, &issuer);
  }

  Days days_left(const std::vector<const Made*>& own, const std::vector<const Made*>& trusted) {
    const CaFiles files{folder_.path("own.crt"), trusted.empty() ? "" : folder_.path("ca.crt")};
    testing::write_chain(files.cert_file, own);
    if (!trusted.empty()) testing::write_chain(files.trusted_ca_file, trusted);
    const std::int64_t now_s = std::time(nullptr);
    const auto days = [&](std::optional<std::int64_t> time_s) {
      return std::lround(static_cast<double>(time_s.value_or(now_s) - now_s) / 86'400);
    };
    const CaExpiry expiry = ca_expiry_in(files, now_s);
    return {days(expiry.issuer_s), days(expiry.trusted_s)};
  }

  testing::TemporaryFolder folder_;
};

TEST_F(CaExpiryTest, TakesTheEarliestCaOfTheChain) {
  const Made root = ca("root", 30);
  const Made brief = ca("middle", 2, &root);
  const Made lasting = ca("middle", 90, &root);
  const Made first = leaf_of(brief);
  const Made second = leaf_of(lasting);
  EXPECT_EQ(days_left({&first, &brief}, {&root}), Days(2, 30));
  EXPECT_EQ(days_left({&second, &lasting}, {&root}), Days(30, 30));
  EXPECT_EQ(days_left({&second, &lasting, &root}, {}), Days(30, 0));
  EXPECT_EQ(days_left({&second, &lasting}, {}), Days(90, 0));
  EXPECT_EQ(days_left({&second}, {}), Days(0, 0));
}

TEST_F(CaExpiryTest, CountsARenewedCaWithItsNewCertificate) {
  const Made old = ca("root", 1);
  const Made renewed = ca("root", 400, nullptr, testing::same_key(old));
  const Made leaf = leaf_of(old);
  EXPECT_EQ(days_left({&leaf, &old}, {&old, &renewed}), Days(400, 400));
}

TEST_F(CaExpiryTest, DoesNotTakeAnotherKeyOfTheSameNameForARenewal) {
  const Made old = ca("root", 1);
  const Made next = ca("root", 400);
  const Made of_old = leaf_of(old);
  const Made of_next = leaf_of(next);
  EXPECT_EQ(days_left({&of_old}, {&old, &next}), Days(1, 1));
  EXPECT_EQ(days_left({&of_next}, {&old, &next}), Days(400, 1));
}

TEST_F(CaExpiryTest, IgnoresAnExpiredCaOnlyIfItIsNotNeeded) {
  const Made expired = ca("old", -3);
  const Made next = ca("next", 400);
  const Made of_expired = leaf_of(expired);
  const Made of_next = leaf_of(next);
  EXPECT_EQ(days_left({&of_next}, {&expired, &next}), Days(400, 400));
  EXPECT_EQ(days_left({&of_expired}, {&expired, &next}), Days(-3, 400));
  EXPECT_EQ(days_left({&of_next}, {&expired}), Days(0, -3));
}

}  // namespace
}  // namespace etcd::tls
