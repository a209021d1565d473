#include "api/fairness/busy_keys.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "mvcc/key_groups.h"
#include "rpc/account.h"
#include "rpc/service.h"

namespace etcd::api {
namespace {

class BusyKeysTest : public ::testing::Test {
 protected:
  BusyKeysTest() {
    method_.name = "Range";
    call_.method = &method_;
    call_.origin.account = std::make_shared<rpc::Account>(rpc::Client::of("ann", "host"), 1);
  }

  BusyKeysReport report(std::chrono::seconds now = {}) const {
    BusyKeysReport sum;
    busy_.add_to(sum, now);
    return sum;
  }

  rpc::Method method_;
  rpc::CallInfo call_;
  BusyKeys busy_{1};
};

TEST_F(BusyKeysTest, FindsAKeyWithATenthOfAMillionCalls) {
  for (int i = 0; i < 1'000'000; ++i) {
    const std::string key = i % 10 == 0 ? "/registry/pods/hot" : "/" + std::to_string(i) + "/x";
    busy_.note(call_, {.key = key}, {});
  }
  const BusyKeysReport found = report();
  const auto calls = [](const auto& row) { return row.second.calls; };
  const auto key = std::ranges::max_element(found.keys, {}, calls);
  EXPECT_EQ(key->first, "/registry/pods/hot");
  EXPECT_NEAR(static_cast<double>(key->second.calls), 100'000, 25'000);
  EXPECT_EQ(std::ranges::max_element(found.groups, {}, calls)->first,
            (BusyKeysReport::Prefix{"ann@host", "Range", "/registry/pods/"}));
  EXPECT_EQ(found.keys.size(), BusyKeys::kRows);
  EXPECT_EQ(found.groups.size(), BusyKeys::kRows);
}

TEST_F(BusyKeysTest, NamesThePrefixesThatSpaceLists) {
  for (int i = 0; i < 1000; ++i) {
    const std::string id = std::to_string(i);
    for (const std::string& key :
         {"session:" + id, "/jobs/" + id + "/state", "/registry/pods/" + id + "/a", "image" + id})
      busy_.note(call_, {.key = key, .keys = 1000}, {});
  }
  const mvcc::KeyGroups listed{
      .groups = {{{}, "session:"}, {{}, "/jobs/"}, {{}, "/registry/pods/"}}, .others = {}};
  std::map<std::string, std::int64_t> calls;
  for (const auto& [row, load] : report().prefixes(mvcc::GroupNames(listed)))
    calls[row.prefix] += load.calls;
  EXPECT_EQ(calls,
            (decltype(calls){
                {"session:", 1000}, {"/jobs/", 1000}, {"/registry/pods/", 1000}, {"image", 1000}}));
}

TEST_F(BusyKeysTest, KeepsASingleLargeCallAmongManySmallOnes) {
  busy_.note(call_, {.key = "/data/", .keys = 100'000}, {});
  for (int i = 0; i < 100'000; ++i) busy_.note(call_, {.key = std::to_string(i)}, {});
  EXPECT_EQ(report().keys.at("/data/").calls, 1);
  EXPECT_EQ(report().keys.at("/data/").keys, 100'000);
}

TEST_F(BusyKeysTest, TruncatesLongKeys) {
  busy_.note(call_, {.key = std::string(1'000'000, '/'), .keys = 1000}, {});
  EXPECT_EQ(report().keys.begin()->first.size(), BusyKeys::kMaxKeyBytes);
}

TEST_F(BusyKeysTest, ForgetsCallsAfterTwoPeriods) {
  using std::chrono::seconds;
  busy_.note(call_, {.key = "old", .keys = 1000}, seconds(9));
  busy_.note(call_, {.key = "new", .keys = 1000}, seconds(10));
  EXPECT_EQ(report(seconds(19)).keys.size(), 2U);
  EXPECT_EQ(report(seconds(20)).keys.size(), 1U);
  EXPECT_EQ(report(seconds(30)).keys.size(), 0U);
}

}  // namespace
}  // namespace etcd::api
