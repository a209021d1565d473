#include "mvcc/record_sum.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "mvcc/range.h"
#include "mvcc/testing/store_rig.h"

namespace etcd::mvcc::testing {
namespace {

// It has enough keys for branch pages and for the reader of many records, and each has two values.
class RecordSums : public ::testing::Test {
 protected:
  RecordSums() {
    for (const char* const age : {"old", "new"}) {
      for (int i = 0; i < 60; ++i)
        rig_.put("key" + std::to_string(i), age + std::to_string(i) + std::string(60, '.'), i % 3);
    }
    rig_.flush();
    listen();
  }

  void listen() {
    rig_.views().on_damage([this](const Error&) { ++reports_; });
  }
  void flip(std::size_t at) {
    const char byte = static_cast<char>(rig_.disk().contents("/db")[at] ^ (1 << at % 8));
    rig_.disk().corrupt("/db", at, {&byte, 1});
  }
  void flip_value(const std::string& text) { flip(rig_.disk().contents("/db").find(text)); }
  Result<std::vector<std::string>> read(const RangeOptions& options) {
    const ReadViewRef view = rig_.view();
    TRY_ASSIGN(const RangeResult result, range(*view, options));
    return std::vector<std::string>(result.kvs.begin(), result.kvs.end());
  }

  StoreRig rig_;
  int reports_ = 0;
};

TEST_F(RecordSums, LetNoFlippedBitChangeAnAnswer) {
  const std::vector<RangeOptions> reads = {
      {.key = "k", .range_end = "l"},
      {.key = "k", .range_end = "l", .revision = Revision(61)},
      {.key = "key5", .range_end = "key6", .sort_target = SortTarget::kValue}};
  std::vector<std::vector<std::string>> sound;
  for (const RangeOptions& options : reads) sound.push_back(read(options).value());
  int errors = 0;
  for (std::size_t at = 0; at < rig_.db().size_bytes(); at += 5) {
    flip(at);
    for (std::size_t i = 0; i < reads.size(); ++i) {
      const auto answer = read(reads[i]);
      if (answer) {
        ASSERT_EQ(*answer, sound[i]) << at;
      } else {
        ASSERT_EQ(answer.error().code, Errc::kCorrupt) << at;
        ASSERT_EQ(reports_, ++errors) << at;
      }
    }
    flip(at);
  }
  EXPECT_GT(errors, 2000);
}

TEST_F(RecordSums, FailOnlyTheReadsThatNeedTheRecord) {
  flip_value("new7.");
  EXPECT_FALSE(read({.key = "key7"}));
  EXPECT_FALSE(rig_.view()->find("key7"));
  EXPECT_TRUE(read({.key = "key7", .revision = Revision(61)}));
  EXPECT_TRUE(read({.key = "key7", .keys_only = true}));
  EXPECT_TRUE(read({.key = "key8"}));
  EXPECT_EQ(reports_, 2);
}

TEST_F(RecordSums, LeaveTheReportOfATransactionToItsOwner) {
  flip_value("new7.");
  EXPECT_FALSE(rig_.store().state().find("key7"));
  EXPECT_EQ(reports_, 0);
}

TEST_F(RecordSums, ComeBackFromTheScanAndFromTheIndexFile) {
  const std::uint64_t digest = rig_.store().index().digest();
  for (const bool has_file : {false, true}) {
    if (has_file) {
      ASSERT_TRUE(rig_.save_index());
      rig_.put("other", "");
      rig_.erase("other");
      rig_.flush();
    }
    rig_.restart();
    EXPECT_EQ(rig_.loaded_indexes(), has_file ? 1 : 0);
    EXPECT_EQ(rig_.store().index().digest(), digest);
    EXPECT_TRUE(read({.key = "k", .range_end = "l"}));
    EXPECT_TRUE(read({.key = "k", .range_end = "l", .revision = Revision(61)}));
  }
}

TEST_F(RecordSums, AreNotCheckedBeyondTheLimitOfBytes) {
  flip_value("new7.");
  const auto answer = read({.key = "k", .range_end = "l", .max_bytes = 1000});
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, Errc::kRequestTooLarge);
  EXPECT_TRUE(read({.key = "key8", .max_bytes = 1000}));
}

TEST_F(RecordSums, OnlyWarnIfTheDbSaysSo) {
  rig_.close();
  int warnings = 0;
  bolt::Options options = small_db();
  options.on_mismatch = [&](const Error&) { ++warnings; };
  const auto db = bolt::Db::open(rig_.disk(), "/db", options).value();
  ViewPublisher views;
  const auto store = Store::open(views, db->begin_read(), {}).value();
  flip_value("new7.");
  EXPECT_TRUE(store->state().find("key7"));
  EXPECT_EQ(warnings, 1);
}

}  // namespace
}  // namespace etcd::mvcc::testing
