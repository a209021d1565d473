#include "apply/check.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "apply/testing/encode.h"
#include "base/rng.h"

namespace etcd::apply {
namespace {

using testing::TxnBuilder;

constexpr std::size_t kMaxOps = 128;

PutRequest put(std::string_view key) {
  PutRequest request;
  request.key = key;
  return request;
}
RangeRequest range(std::string_view key) {
  RangeRequest request;
  request.key = key;
  return request;
}
DeleteRangeRequest del(std::string_view key, std::string_view end = {}) {
  DeleteRangeRequest request;
  request.key = key;
  request.range_end = end;
  return request;
}
// kIo stands for success.
Errc code(const Status& status) {
  return status ? Errc::kIo : status.error().code;
}
Errc check(const TxnBuilder& txn, std::size_t max_ops = kMaxOps) {
  const auto checked = decode_checked_txn(txn.bytes(), max_ops);
  return checked ? Errc::kIo : checked.error().code;
}

TEST(CheckRange, NeedsAKeyAndKnownSortOptions) {
  EXPECT_EQ(code(check_range(range(""))), Errc::kEmptyKey);
  RangeRequest request = range("a");
  EXPECT_EQ(code(check_range(request)), Errc::kIo);
  request.sort_order = static_cast<SortOrder>(3);
  EXPECT_EQ(code(check_range(request)), Errc::kInvalidSortOption);
  request.sort_order = SortOrder::kDescend;
  request.sort_target = static_cast<SortTarget>(-1);
  EXPECT_EQ(code(check_range(request)), Errc::kInvalidSortOption);
}

TEST(CheckRangeStream, TakesTheDefaultOrderWithoutFiltersOnly) {
  RangeRequest request = range("a");
  request.sort_order = SortOrder::kAscend;
  EXPECT_EQ(code(check_range_stream(request)), Errc::kIo);
  request.sort_target = SortTarget::kMod;
  EXPECT_EQ(code(check_range_stream(request)), Errc::kRangeStreamSort);
  request.sort_order = SortOrder::kNone;
  request.max_create_revision = -1;
  EXPECT_EQ(code(check_range_stream(request)), Errc::kRangeStreamRevisionFilter);
  EXPECT_EQ(code(check_range_stream(range(""))), Errc::kEmptyKey);
}

TEST(CheckPut, GivesNothingThatIsToBeIgnored) {
  PutRequest request = put("");
  EXPECT_EQ(code(check_put(request)), Errc::kEmptyKey);
  request.key = "a";
  request.value = "v";
  request.lease = LeaseId(1);
  EXPECT_EQ(code(check_put(request)), Errc::kIo);
  request.ignore_lease = true;
  EXPECT_EQ(code(check_put(request)), Errc::kLeaseProvided);
  request.ignore_value = true;
  EXPECT_EQ(code(check_put(request)), Errc::kValueProvided);
}

TEST(CheckTxn, EveryPartIsChecked) {
  EXPECT_EQ(check(TxnBuilder()), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().compare(testing::compare_value("", "x"))), Errc::kEmptyKey);
  EXPECT_EQ(check(TxnBuilder().failure(put(""))), Errc::kEmptyKey);
  EXPECT_EQ(check(TxnBuilder().success(del(""))), Errc::kEmptyKey);
  EXPECT_EQ(check(TxnBuilder().success(TxnBuilder().failure(range("")))), Errc::kEmptyKey);
  EXPECT_EQ(check(TxnBuilder().success(std::string())), Errc::kKeyNotFound);
}

TEST(CheckTxn, ANestedTransactionGetsWhatItsParentLeaves) {
  TxnBuilder three;
  for (const char* key : {"a", "b", "c"}) three.success(range(key));
  EXPECT_EQ(check(three, 3), Errc::kIo);
  EXPECT_EQ(check(three, 2), Errc::kTooManyOps);
  EXPECT_EQ(check(TxnBuilder().success(three), 4), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().success(three), 3), Errc::kTooManyOps);
  // The lists do not add up: the longest counts.
  TxnBuilder wide;
  wide.compare(testing::compare_value("x", "")).success(range("a")).failure(range("b")).failure(range("c"));
  EXPECT_EQ(check(wide, 2), Errc::kIo);
}

TEST(CheckTxn, OneCourseWritesAKeyOnce) {
  EXPECT_EQ(check(TxnBuilder().success(put("a")).success(put("a"))), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(put("a")).failure(put("a"))), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().success(put("a")).success(del("a"))), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(del("a")).success(del("a"))), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().success(del("a", "c")).success(put("b"))), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(del("a", "c")).success(put("c"))), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().failure(put("a")).failure(put("a"))), Errc::kDuplicateKey);
}

TEST(CheckTxn, TheBranchesOfANestedTransactionExcludeEachOther) {
  const TxnBuilder both = TxnBuilder().success(put("a")).failure(put("a"));
  EXPECT_EQ(check(TxnBuilder().success(both)), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().success(both).success(put("a"))), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(both).success(both)), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(TxnBuilder().success(del("a"))).success(put("a"))), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(del("a")).success(TxnBuilder().failure(put("a")))), Errc::kDuplicateKey);
}

TEST(CheckTxn, ShapeComesBeforeOverlap) {
  EXPECT_EQ(check(TxnBuilder().success(put("a")).success(put("a")).failure(put(""))), Errc::kEmptyKey);
}

TEST(CheckTxn, ADeletionToTheLastKeyIsNotTakenForAnOverlap) {
  const DeleteRangeRequest from_b = del("b", std::string_view("\0", 1));
  EXPECT_EQ(check(TxnBuilder().success(from_b).success(put("b"))), Errc::kIo);
  PutRequest leaning = put("b");
  leaning.ignore_value = true;
  EXPECT_EQ(check(TxnBuilder().success(from_b).success(leaning)), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(from_b).failure(leaning)), Errc::kIo);
  EXPECT_EQ(check(TxnBuilder().success(TxnBuilder().failure(from_b)).success(leaning)), Errc::kDuplicateKey);
  EXPECT_EQ(check(TxnBuilder().success(from_b).success(TxnBuilder().success(leaning))), Errc::kDuplicateKey);
  leaning.key = "a";
  EXPECT_EQ(check(TxnBuilder().success(from_b).success(leaning)), Errc::kIo);
}

// For one flat branch: every put against every put and every deletion.
bool overlaps_naively(const std::vector<PutRequest>& puts, const std::vector<DeleteRangeRequest>& dels) {
  std::set<std::string_view> seen;
  for (const PutRequest& one : puts) {
    if (!seen.insert(one.key).second) return true;
    for (const DeleteRangeRequest& range : dels) {
      if (range.range_end.empty() ? one.key == range.key : (range.key <= one.key && one.key < range.range_end))
        return true;
    }
  }
  return false;
}

TEST(CheckTxn, OverlapsAgreeWithANaiveModel) {
  base::Rng rng(5);
  std::vector<std::string> keys;
  for (int i = 0; i < 40; ++i) keys.push_back(std::string(1, static_cast<char>('A' + i)));
  const auto any_key = [&]() -> std::string_view { return keys[rng.below(keys.size())]; };
  std::map<bool, int> seen;
  for (int round = 0; round < 5'000; ++round) {
    std::vector<PutRequest> puts;
    std::vector<DeleteRangeRequest> dels;
    TxnBuilder txn;
    for (std::uint64_t i = rng.below(5); i > 0; --i) txn.success(puts.emplace_back(put(any_key())));
    for (std::uint64_t i = rng.below(5); i > 0; --i) {
      txn.success(dels.emplace_back(del(any_key(), rng.one_in(2) ? any_key() : std::string_view())));
    }
    const bool overlap = overlaps_naively(puts, dels);
    ++seen[overlap];
    ASSERT_EQ(check(txn) == Errc::kDuplicateKey, overlap) << round;
  }
  EXPECT_GT(seen[true], 500);
  EXPECT_GT(seen[false], 500);
}

// What a branch writes, with all that is nested in it: each put is held against each write before it.
struct Writes {
  std::vector<PutRequest> puts;
  std::vector<DeleteRangeRequest> dels;
  bool overlap = false;

  void add(const std::vector<PutRequest>& more) {
    for (const PutRequest& one : more) {
      for (const PutRequest& other : puts) overlap = overlap || one.key == other.key;
      for (const DeleteRangeRequest& range : dels) {
        const bool to_the_last = range.range_end == std::string_view("\0", 1);
        const bool deleted = range.range_end.empty() ? one.key == range.key : range.key <= one.key && (to_the_last || one.key < range.range_end);
        overlap = overlap || (deleted && (!to_the_last || one.ignore_value));
      }
    }
    puts.insert(puts.end(), more.begin(), more.end());
  }
  void add(const Writes& success, const Writes& failure) {
    overlap = overlap || success.overlap || failure.overlap;
    std::vector<PutRequest> either = success.puts;
    either.insert(either.end(), failure.puts.begin(), failure.puts.end());
    add(either);
    for (const Writes* branch : {&success, &failure}) dels.insert(dels.end(), branch->dels.begin(), branch->dels.end());
  }
};

Writes add_random_branch(base::Rng& rng, int depth, TxnBuilder& txn, bool succeeds) {
  static constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz";
  const auto add = [&](const auto& op) { succeeds ? txn.success(op) : txn.failure(op); };
  const auto any_key = [&] { return kLetters.substr(rng.below(kLetters.size()), 1); };
  Writes all;
  for (std::uint64_t i = rng.below(3); i > 0; --i) {
    const std::string_view ends[] = {{}, any_key(), {"\0", 1}};
    add(all.dels.emplace_back(del(any_key(), ends[rng.below(3)])));
  }
  for (std::uint64_t i = depth == 0 ? 0 : rng.below(3); i > 0; --i) {
    TxnBuilder nested;
    const Writes success = add_random_branch(rng, depth - 1, nested, true);
    const Writes failure = add_random_branch(rng, depth - 1, nested, false);
    all.add(success, failure);
    add(nested);
  }
  for (std::uint64_t i = rng.below(3); i > 0; --i) {
    PutRequest one = put(any_key());
    one.ignore_value = rng.one_in(4);
    all.add({one});
    add(one);
  }
  return all;
}

TEST(CheckTxn, NestedOverlapsAgreeWithANaiveModel) {
  base::Rng rng(7);
  std::map<bool, int> seen;
  for (int round = 0; round < 20'000; ++round) {
    TxnBuilder txn;
    const Writes writes = add_random_branch(rng, 3, txn, true);
    ++seen[writes.overlap];
    ASSERT_EQ(check(txn) == Errc::kDuplicateKey, writes.overlap) << round;
  }
  EXPECT_GT(seen[true], 1'000);
  EXPECT_GT(seen[false], 1'000);
}

TEST(QuotaCost, CountsTheLargerBranchWithWhatIsNested) {
  PutRequest ten = put("0123456789");
  EXPECT_EQ(quota_cost(ten), 266);
  const auto cost = [](const TxnBuilder& txn) {
    const std::int64_t decoded = quota_cost(decode_txn(txn.bytes()).value());
    EXPECT_EQ(survey_txn(txn.bytes(), 1)->quota_cost, decoded);
    return decoded;
  };
  EXPECT_EQ(cost(TxnBuilder()), 0);
  EXPECT_EQ(cost(TxnBuilder().success(range("a")).failure(del("a"))), 0);
  EXPECT_EQ(cost(TxnBuilder().success(ten).success(ten).failure(ten)), 532);
  const TxnBuilder nested = TxnBuilder().success(ten).failure(TxnBuilder().failure(ten).failure(ten));
  EXPECT_EQ(cost(nested), 532);
  EXPECT_EQ(cost(TxnBuilder().success(ten).failure(nested).failure(ten)), 798);
}

TEST(SurveyTxn, ChecksTheSuccessBranchFirstInAnyOrderOfFields) {
  EXPECT_EQ(check(TxnBuilder().failure(put("")).success(std::string())), Errc::kKeyNotFound);
  EXPECT_EQ(check(TxnBuilder().success(std::string()).compare(Compare())), Errc::kEmptyKey);
}

TEST(SurveyTxn, FindsMalformedBytesAfterTheLimit) {
  const TxnBuilder txn = TxnBuilder().success(put("a")).success(put("b"));
  EXPECT_EQ(check(txn, 1), Errc::kTooManyOps);
  EXPECT_EQ(check(TxnBuilder(txn).failure(std::string("\x0a\x01\x08")), 1), Errc::kInvalid);
}

TEST(SurveyTxn, CountsWhatDecodingAllocates) {
  TxnBuilder nested;
  for (int i = 0; i < 10'000; ++i) nested.compare(Compare()).failure(range("a")).success(del("a"));
  const TxnBuilder txn = TxnBuilder().success(put("a")).failure(nested).failure(range("b"));
  const TxnRequest decoded = decode_txn(txn.bytes()).value();
  EXPECT_EQ(decoded.compares.capacity(), 10'000U);
  EXPECT_EQ(decoded.ranges.capacity(), 10'001U);
  EXPECT_EQ(decoded.deletes.capacity(), 10'000U);
  EXPECT_EQ(decoded.ops.capacity(), 20'003U);
}

}  // namespace
}  // namespace etcd::apply
