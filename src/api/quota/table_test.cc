#include "api/quota/table.h"

#include <gtest/gtest.h>

#include <set>

#include "api/quota/report.h"
#include "base/quota_keys.h"
#include "base/rng.h"
#include "mvcc/changes.h"
#include "mvcc/testing/store_rig.h"

namespace etcd::api {
namespace {

class QuotaTableTest : public ::testing::Test {
 protected:
  void set(const std::string& prefix, const std::string& limit, std::int64_t lease = 0) {
    rig_.put(std::string(base::kQuotaKeys) + prefix, limit, lease);
  }
  std::string draw_key() {
    std::string key;
    for (std::uint64_t length = 1 + rng_.below(4); key.size() < length;)
      key += "ab/\xff"[rng_.below(4)];
    return key;
  }
  // Adds up the records of the database.
  std::int64_t naive_use(std::string_view prefix) {
    const mvcc::ReadViewRef view = rig_.view();
    std::int64_t bytes = 0;
    auto cursor = mvcc::changes(*view, Revision(0), view->revision());
    while (const auto change = cursor.next()) {
      const mvcc::KeyValue kv = mvcc::decode_key_value(change->kv).value();
      if (kv.key.starts_with(prefix) && !base::is_quota_key(kv.key) && kv.key != "compact_rev_key")
        bytes += std::ssize(kv.key) + std::ssize(kv.value) + 64;
    }
    return bytes;
  }

  mvcc::testing::StoreRig rig_;
  base::Rng rng_{7};
};

TEST_F(QuotaTableTest, FindsAllQuotasThatApplyToAKey) {
  for (const std::string shared : {"/shared/", ""}) {
    const auto draw = [&] {
      return shared + draw_key() + std::string(rng_.below(3) * 4, '\0') + draw_key().substr(1);
    };
    rig_.erase(base::kQuotaKeys, base::kQuotaKeysEnd);
    std::set<std::string, std::greater<>> prefixes = {shared};
    for (int i = 0; i < 200; ++i) prefixes.insert(draw());
    for (const std::string& prefix : prefixes) set(prefix, "1");
    const QuotaTable table(*rig_.view(), nullptr);
    for (int i = 0; i < 2000; ++i) {
      const std::string key = draw().substr(rng_.one_in(10) ? 1 : 0);
      std::vector<std::string> expected;
      std::ranges::copy_if(prefixes, std::back_inserter(expected),
                           [&](const std::string& prefix) { return key.starts_with(prefix); });
      std::vector<std::string> found;
      for (const Quota* quota = table.innermost(key); quota != nullptr; quota = quota->outer)
        found.push_back(quota->prefix);
      ASSERT_EQ(found, expected) << key;
    }
    EXPECT_EQ(table.innermost("compact_rev_key"), nullptr);
    EXPECT_EQ(table.innermost("/etcdpp/quota/a"), nullptr);
  }
}

TEST_F(QuotaTableTest, CountsAsANaiveModelDoesAcrossCompactionsAndRestarts) {
  for (const char* prefix : {"", "/", "a", "a/", "c", "\xff"}) set(prefix, "3000");
  auto table = std::make_unique<QuotaTable>(*rig_.view(), nullptr);
  for (int step = 0; step < 1500; ++step) {
    const std::uint64_t draw = rng_.below(100);
    const std::string key = draw % 16 == 0 ? "compact_rev_key" : draw_key();
    if (draw < 70) rig_.put(key, std::string(rng_.below(200), 'v'));
    if (draw >= 70 && draw < 90) rig_.erase("a" + key, "b");
    if (draw >= 90) (void)rig_.store().compact(rig_.store().revision());
    if (draw >= 90) rig_.finish_compaction();
    if (draw == 99) rig_.restart();
    if (draw == 99) table = std::make_unique<QuotaTable>(*rig_.view(), nullptr);
    ASSERT_EQ(table->quotas().size(), 6U);
    for (const Quota& quota : table->quotas()) {
      const std::int64_t expected = naive_use(quota.prefix);
      ASSERT_EQ(QuotaUse::below(quota.prefix, *rig_.view()).bytes, expected) << step;
      ASSERT_EQ(quota.is_full(*rig_.view()), expected >= 3000) << step;
    }
  }
}

TEST_F(QuotaTableTest, GetsANewVersionOnlyWithAChangeOfItsKeys) {
  const std::uint64_t first = rig_.view()->quota_version();
  rig_.put("a", "1");
  EXPECT_EQ(rig_.view()->quota_version(), first);
  set("a", "1");
  EXPECT_EQ(rig_.view()->quota_version(), first + 1);
  rig_.erase(std::string(1, '\0'), std::string(1, '\0'));
  EXPECT_EQ(rig_.view()->quota_version(), first + 2);
}

TEST_F(QuotaTableTest, SetsInvalidQuotasAside) {
  set("a", " 1Ki\r\n");
  for (const char* value : {"", "0", "-1", "much"}) set(std::string("b") + value, value);
  set("c", "1", 7);
  set(std::string(2000, 'd'), "1");
  const QuotaTable table(*rig_.view(), nullptr);
  ASSERT_EQ(table.quotas().size(), 1U);
  EXPECT_EQ(table.quotas().front().limit_bytes, 1024);
  EXPECT_EQ(table.invalid().size(), 6U);
}

TEST_F(QuotaTableTest, KnowsWhichPrefixesKubernetesDependsOn) {
  for (const char* key :
       {"/registry/pods/a/b", "/registry/events/a/b", "/app/1/2", "/sites/x/minions/n"})
    rig_.put(key, "");
  const mvcc::ReadViewRef view = rig_.view();
  for (const char* prefix :
       {"", "/", "/reg", "/registry/p", "/registry/pods/a/", "/sites/", "/sites/x/"})
    EXPECT_TRUE(covers_kubernetes(view->index(), prefix)) << prefix;
  for (const char* prefix : {"/registry/events/", "/app/", "/sites/y/", "x"})
    EXPECT_FALSE(covers_kubernetes(view->index(), prefix)) << prefix;
}

}  // namespace
}  // namespace etcd::api
