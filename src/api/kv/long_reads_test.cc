#include "api/kv/long_reads.h"

#include <gtest/gtest.h>

#include <deque>
#include <utility>

#include "api/kv/large_range.h"
#include "api/testing/api_rig.h"
#include "proto/election.pb.h"
#include "proto/kv_service.pb.h"

namespace etcd::api {
namespace {

constexpr int kKeys = static_cast<int>(LongReads::kKeysOnLoop) + 500;

class LongReadsTest : public ::testing::Test {
 protected:
  LongReadsTest() {
    for (int i = 0; i < kKeys; ++i) rig_.node.store.put("key" + std::to_string(i), std::string(200, 'v'));
  }

  Options options() {
    Options options;
    options.read_elsewhere = [this](base::UniqueFunction<void()> job) { jobs_.push_back(std::move(job)); };
    return options;
  }
  static std::string all_keys(std::int64_t limit = 0) {
    etcdserverpb::RangeRequest request;
    request.set_key("key");
    request.set_range_end("kez");
    request.set_limit(limit);
    return request.SerializeAsString();
  }
  static std::string one_key() {
    etcdserverpb::RangeRequest request;
    request.set_key("key1");
    return request.SerializeAsString();
  }
  // Three ranges that have all keys together.
  static etcdserverpb::TxnRequest three_ranges() {
    etcdserverpb::TxnRequest txn;
    for (const auto& [from, to] : {std::pair("key", "key15"), std::pair("key15", "key22"), std::pair("key22", "kez")}) {
      auto* range = txn.add_success()->mutable_request_range();
      range->set_key(from);
      range->set_range_end(to);
    }
    return txn;
  }
  int keys_in(const testing::ApiRig::Outcome& outcome) {
    etcdserverpb::TxnResponse response;
    EXPECT_TRUE(response.ParseFromString(outcome.response)) << outcome.message;
    int keys = 0;
    for (const auto& one : response.responses()) keys += one.response_range().kvs_size();
    return keys;
  }
  void run_one_job() {
    ASSERT_FALSE(jobs_.empty());
    auto job = std::move(jobs_.front());
    jobs_.pop_front();
    job();
    rig_.settle();
  }
  int count_of(const testing::ApiRig::Outcome& outcome) {
    etcdserverpb::RangeResponse response;
    EXPECT_TRUE(response.ParseFromString(outcome.response));
    return response.kvs_size();
  }

  std::deque<base::UniqueFunction<void()>> jobs_;
  testing::ApiRig rig_{options()};
};

TEST_F(LongReadsTest, AreReadElsewhereWhileTheLoopAnswersOthers) {
  const auto list = rig_.begin("KV/Range", all_keys());
  EXPECT_EQ(rig_.call("KV/Range", one_key()).code, "0");
  EXPECT_FALSE(rig_.answer_of(list).ended);
  run_one_job();
  EXPECT_EQ(rig_.outcome_of(list).code, "0");
  EXPECT_EQ(count_of(rig_.outcome_of(list)), kKeys);
}

TEST_F(LongReadsTest, ALimitKeepsARangeOnTheLoop) {
  EXPECT_EQ(count_of(rig_.call("KV/Range", all_keys(LongReads::kKeysOnLoop))), LongReads::kKeysOnLoop);
  EXPECT_TRUE(jobs_.empty());
}

TEST_F(LongReadsTest, WhatCountsIsHowManyKeysThereWereAtTheRevisionAskedFor) {
  etcdserverpb::RangeRequest old;
  ASSERT_TRUE(old.ParseFromString(all_keys()));
  old.set_revision(rig_.node.store.store().revision().value);
  rig_.node.store.erase("key", "kez");
  const auto list = rig_.begin("KV/Range", old.SerializeAsString());
  ASSERT_EQ(jobs_.size(), 1U);
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(list)), kKeys);
  old.set_count_only(true);
  const auto count = rig_.begin("KV/Range", old.SerializeAsString());
  ASSERT_EQ(jobs_.size(), 1U);
  run_one_job();
  etcdserverpb::RangeResponse response;
  ASSERT_TRUE(response.ParseFromString(rig_.outcome_of(count).response));
  EXPECT_EQ(response.count(), kKeys);
}

TEST_F(LongReadsTest, FewKeysOfManyBytesWaitLikeManyKeys) {
  constexpr int kLarge = 5;
  for (int i = 0; i < kLarge; ++i) rig_.node.store.put("large" + std::to_string(i), std::string(LongReads::kBytesOnLoop / (kLarge - 1), 'v'));
  etcdserverpb::RangeRequest request;
  request.set_key("large");
  request.set_range_end("largf");
  const auto list = rig_.begin("KV/Range", request.SerializeAsString());
  ASSERT_EQ(jobs_.size(), 1U);
  EXPECT_EQ(rig_.call("KV/Range", one_key()).code, "0");
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(list)), kLarge);
}

TEST_F(LongReadsTest, APageIsReadElsewhereIfManyKeysHaveToBeCountedForIt) {
  etcdserverpb::RangeRequest page;
  ASSERT_TRUE(page.ParseFromString(all_keys(10)));
  page.set_revision(rig_.node.store.store().revision().value);
  EXPECT_EQ(count_of(rig_.call("KV/Range", page.SerializeAsString())), 10);
  rig_.node.store.put("key1", "changed");
  EXPECT_EQ(count_of(rig_.call("KV/Range", page.SerializeAsString())), 10);
  ASSERT_TRUE(jobs_.empty());
  for (int i = 0; i < kKeys; ++i) rig_.node.store.put("key" + std::to_string(i), "changed");
  const auto late = rig_.begin("KV/Range", page.SerializeAsString());
  ASSERT_EQ(jobs_.size(), 1U);
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(late)), 10);
}

TEST_F(LongReadsTest, OfOneConnectionComeOneAtATime) {
  const auto first = rig_.begin("KV/Range", all_keys());
  const auto second = rig_.begin("KV/Range", all_keys());
  EXPECT_EQ(jobs_.size(), 1U);
  run_one_job();
  EXPECT_TRUE(rig_.answer_of(first).ended);
  EXPECT_EQ(jobs_.size(), 1U) << "the next begins when the answer has left";
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(second)), kKeys);
  EXPECT_TRUE(jobs_.empty());
}

TEST_F(LongReadsTest, UsesAllThreadsButOneForALoneConnection) {
  Options four = options();
  four.read_threads = 4;
  testing::ApiRig rig(four);
  for (int i = 0; i < kKeys; ++i) rig.node.store.put("key" + std::to_string(i), "v");
  std::vector<decltype(rig.begin("", ""))> calls(7);
  for (auto& call : calls) call = rig.begin("KV/Range", all_keys());
  for (std::size_t left = calls.size(); left > 0; --left) {
    ASSERT_EQ(jobs_.size(), std::min<std::size_t>(left, 3));
    auto newest = std::move(jobs_.back());
    jobs_.pop_back();
    newest();
    rig.settle();
  }
  for (const auto call : calls) EXPECT_EQ(count_of(rig.outcome_of(call)), kKeys);
}

TEST_F(LongReadsTest, SendsTheLargeAnswersOfAConnectionOneAtATime) {
  Options four = options();
  four.read_threads = 4;
  testing::ApiRig rig(four);
  for (int i = 0; i < kKeys; ++i)
    rig.node.store.put("key" + std::to_string(i), std::string(200, 'v'));
  rig.read_by_hand();
  const auto first = rig.begin("KV/Range", all_keys());
  const auto second = rig.begin("KV/Range", all_keys());
  ASSERT_EQ(jobs_.size(), 2U);
  for (auto& job : std::exchange(jobs_, {})) job();
  rig.client().open_window(second, 10'000'000);
  rig.settle();
  EXPECT_TRUE(rig.answer_of(second).body.empty());
  rig.client().open_window(first, 10'000'000);
  rig.settle();
  EXPECT_EQ(count_of(rig.outcome_of(second)), kKeys);
}

// Behind a proxy, calls of several clients share a connection.
TEST_F(LongReadsTest, AnAnswerThatIsReadSlowlyHoldsUpTheNextForAWhileOnly) {
  rig_.read_by_hand();
  const auto slow = rig_.begin("KV/Range", all_keys());
  const auto next = rig_.begin("KV/Range", all_keys());
  run_one_job();
  EXPECT_FALSE(rig_.answer_of(slow).body.empty());
  rig_.pass(LongReads::kSlowNs / 2);
  EXPECT_TRUE(jobs_.empty());
  rig_.pass(LongReads::kSlowNs);
  ASSERT_EQ(jobs_.size(), 1U);
  rig_.client().open_window(next, 10'000'000);
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(next)), kKeys);
  EXPECT_FALSE(rig_.answer_of(slow).ended);

  const auto last = rig_.begin("KV/Range", all_keys());
  EXPECT_EQ(jobs_.size(), 1U) << "the slow answer holds up nobody any more";
  rig_.client().open_window(slow, 10'000'000);
  rig_.client().open_window(last, 10'000'000);
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(slow)), kKeys);
  EXPECT_EQ(count_of(rig_.outcome_of(last)), kKeys);
  EXPECT_TRUE(jobs_.empty());
}

TEST_F(LongReadsTest, OneThatIsCancelledMakesRoomForTheNext) {
  const auto first = rig_.begin("KV/Range", all_keys());
  const auto second = rig_.begin("KV/Range", all_keys());
  rig_.client().reset(first, 8);
  rig_.settle();
  run_one_job();
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(second)), kKeys);
}

TEST_F(LongReadsTest, WhatWaitsForOneConnectionIsBounded) {
  rig_.memory->set_ceiling(base::MemoryKind::kRequests, 8 << 20);
  etcdserverpb::RangeRequest large;
  large.set_key(std::string(500'000, 'a'));
  large.set_range_end("kez");
  const auto first = rig_.begin("KV/Range", all_keys());
  const auto second = rig_.begin("KV/Range", large.SerializeAsString());
  std::int32_t last = second;
  for (int i = 0; i < 20; ++i) last = rig_.begin("KV/Range", large.SerializeAsString());
  EXPECT_FALSE(rig_.answer_of(second).ended);
  EXPECT_EQ(rig_.outcome_of(last).code, "8");
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(first)), kKeys);
}

TEST_F(LongReadsTest, WaitsForMemoryWhileSmallReadsPass) {
  base::MemoryCharge others(rig_.memory, base::MemoryKind::kAnswers);
  others.set(rig_.memory->limit(base::MemoryKind::kAnswers) + 1);
  rig_.memory->observe(rig_.memory->total());
  const auto list = rig_.begin("KV/Range", all_keys(1000));
  run_one_job();
  rig_.pass(1'000'000'000);
  EXPECT_TRUE(jobs_.empty());
  EXPECT_FALSE(rig_.answer_of(list).ended);
  EXPECT_EQ(rig_.call("KV/Range", one_key()).code, "0");
  others.set(0);
  rig_.pass(10'000'000);
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(list)), 1000);
}

TEST_F(LongReadsTest, ProposesAWriteWithALargeAnswerOnlyWithMemoryAndInTime) {
  base::MemoryCharge others(rig_.memory, base::MemoryKind::kAnswers);
  const std::int64_t limit = rig_.memory->limit(base::MemoryKind::kAnswers);
  rig_.memory->observe(rig_.memory->total());
  etcdserverpb::DeleteRangeRequest erase;
  erase.set_key("key1");
  erase.set_range_end("key2");
  erase.set_prev_kv(true);
  others.set(limit + 1);
  const auto late = rig_.begin("KV/DeleteRange", erase.SerializeAsString());
  rig_.pass(8'000'000'000);
  rig_.begin("KV/DeleteRange", erase.SerializeAsString());
  rig_.pass(1'000'000'000);
  EXPECT_TRUE(rig_.node.proposed.empty());
  others.set(0);
  rig_.pass(10'000'000);
  EXPECT_EQ(rig_.outcome_of(late).message, "etcdserver: request timed out");
  EXPECT_EQ(rig_.node.proposed.size(), 1U);
  EXPECT_GT(rig_.memory->used(base::MemoryKind::kAnswers), 200'000);
}

TEST_F(LongReadsTest, SortsAllKeysOffTheLoopIfATargetHasNoOrder) {
  rig_.node.store.put("key0", "modified last");
  rig_.node.store.put("key1", "modified last");
  etcdserverpb::RangeRequest request;
  ASSERT_TRUE(request.ParseFromString(all_keys(1)));
  request.set_serializable(true);
  request.set_sort_target(etcdserverpb::RangeRequest::MOD);
  const auto stream = rig_.begin("KV/Range", request.SerializeAsString());
  run_one_job();
  const auto found = testing::parse<etcdserverpb::RangeResponse>(rig_.outcome_of(stream).response);
  ASSERT_EQ(found.kvs_size(), 1);
  EXPECT_EQ(found.kvs(0).key(), "key2");
  EXPECT_TRUE(found.more());
}

TEST_F(LongReadsTest, ClaimsLittleForAWriteThatReturnsTheFirstOfManyKeys) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->set_key("lock");
  auto& first = *txn.add_success()->mutable_request_range();
  ASSERT_TRUE(first.ParseFromString(all_keys(1)));
  first.set_sort_target(etcdserverpb::RangeRequest::CREATE);
  for (int i = 0; i < 20; ++i) rig_.begin("KV/Txn", txn.SerializeAsString());
  EXPECT_EQ(rig_.node.proposed.size(), 20U);
}

TEST_F(LongReadsTest, PostponesATxnOfFewKeysAndManyBytesWithoutFreeMemory) {
  base::MemoryCharge others(rig_.memory, base::MemoryKind::kAnswers);
  others.set(rig_.memory->limit(base::MemoryKind::kAnswers) + 1);
  rig_.memory->observe(rig_.memory->total());
  etcdserverpb::TxnRequest txn;
  ASSERT_TRUE(txn.add_success()->mutable_request_range()->ParseFromString(all_keys(1000)));
  const auto list = rig_.begin("KV/Txn", txn.SerializeAsString());
  run_one_job();
  EXPECT_FALSE(rig_.answer_of(list).ended);
  others.set(0);
  rig_.pass(10'000'000);
  run_one_job();
  EXPECT_EQ(keys_in(rig_.outcome_of(list)), 1000);
}

TEST_F(LongReadsTest, ALeaderIsLookedForElsewhereAmongManyCandidates) {
  for (int i = 0; i < kKeys; ++i) rig_.node.store.put("e/" + std::to_string(i), "");
  v3electionpb::LeaderRequest request;
  request.set_name("e");
  const auto leader = rig_.begin("v3electionpb.Election/Leader", request.SerializeAsString());
  EXPECT_FALSE(rig_.answer_of(leader).ended);
  run_one_job();
  v3electionpb::LeaderResponse response;
  ASSERT_TRUE(response.ParseFromString(rig_.outcome_of(leader).response));
  EXPECT_EQ(response.kv().key(), "e/0");
}

TEST_F(LongReadsTest, AStreamsChunkIsReadElsewhereIfManyKeysHaveToBeCountedForIt) {
  etcdserverpb::RangeRequest old;
  ASSERT_TRUE(old.ParseFromString(all_keys()));
  old.set_revision(rig_.node.store.store().revision().value);
  old.set_count_only(true);
  for (int i = 0; i < kKeys; ++i) rig_.node.store.put("key" + std::to_string(i), "changed");
  const auto stream = rig_.begin("KV/RangeStream", old.SerializeAsString());
  EXPECT_FALSE(rig_.answer_of(stream).ended);
  run_one_job();
  etcdserverpb::RangeStreamResponse response;
  ASSERT_TRUE(response.ParseFromString(rig_.outcome_of(stream).response));
  EXPECT_EQ(response.range_response().count(), kKeys);
}

TEST_F(LongReadsTest, ARevisionThatIsCompactedWhileItWaitsIsRefused) {
  const Revision now = rig_.node.store.store().revision();
  rig_.begin("KV/Range", all_keys());
  etcdserverpb::RangeRequest old;
  ASSERT_TRUE(old.ParseFromString(all_keys()));
  old.set_revision(now.value);
  const auto second = rig_.begin("KV/Range", old.SerializeAsString());
  const Revision later = rig_.node.store.put("key", "newer");
  ASSERT_TRUE(rig_.node.store.store().compact(later));
  run_one_job();
  run_one_job();
  EXPECT_EQ(rig_.outcome_of(second).message, "etcdserver: mvcc: required revision has been compacted");
}

TEST_F(LongReadsTest, TransactionsAreReadElsewhereWhenTheirRangesHaveManyKeysTogether) {
  const auto txn = rig_.begin("KV/Txn", three_ranges().SerializeAsString());
  EXPECT_EQ(rig_.call("KV/Range", one_key()).code, "0");
  EXPECT_FALSE(rig_.answer_of(txn).ended);
  run_one_job();
  EXPECT_EQ(keys_in(rig_.outcome_of(txn)), kKeys);
  etcdserverpb::TxnResponse response;
  ASSERT_TRUE(response.ParseFromString(rig_.outcome_of(txn).response));
  EXPECT_TRUE(response.succeeded());
  EXPECT_EQ(response.header().revision(), kKeys + 1);
}

TEST_F(LongReadsTest, EncodesALargeTxnAsProtobufWould) {
  etcdserverpb::TxnRequest request = three_ranges();
  request.add_success()->mutable_request_range()->set_key("missing");
  const auto txn = rig_.begin("KV/Txn", request.SerializeAsString());
  run_one_job();
  etcdserverpb::TxnResponse response;
  ASSERT_TRUE(response.ParseFromString(rig_.outcome_of(txn).response));
  EXPECT_EQ(response.SerializeAsString(), rig_.outcome_of(txn).response);
  ASSERT_EQ(response.responses_size(), 4);
  for (const auto& one : response.responses()) {
    EXPECT_EQ(one.response_range().count(), one.response_range().kvs_size());
    EXPECT_EQ(one.response_range().header().revision(), kKeys + 1);
  }
}

TEST_F(LongReadsTest, ATransactionOfFewKeysStaysOnTheLoop) {
  etcdserverpb::TxnRequest txn = three_ranges();
  txn.mutable_success()->DeleteSubrange(1, 2);
  EXPECT_GT(keys_in(rig_.call("KV/Txn", txn)), 500);
  EXPECT_TRUE(jobs_.empty());
}

TEST_F(LongReadsTest, TheKeysThatATransactionComparesCountToo) {
  etcdserverpb::TxnRequest txn;
  auto* compare = txn.add_compare();
  compare->set_key("key");
  compare->set_range_end("kez");
  compare->set_target(etcdserverpb::Compare::VERSION);
  compare->set_result(etcdserverpb::Compare::EQUAL);
  compare->set_version(1);
  const auto stream = rig_.begin("KV/Txn", txn.SerializeAsString());
  run_one_job();
  EXPECT_EQ(rig_.outcome_of(stream).code, "0");
}

TEST_F(LongReadsTest, TheNextWaitsForATransactionsAnswerToLeave) {
  const auto first = rig_.begin("KV/Txn", three_ranges().SerializeAsString());
  const auto second = rig_.begin("KV/Range", all_keys());
  EXPECT_EQ(jobs_.size(), 1U);
  run_one_job();
  EXPECT_EQ(keys_in(rig_.outcome_of(first)), kKeys);
  EXPECT_EQ(jobs_.size(), 1U) << "the next begins when the answer has left";
  run_one_job();
  EXPECT_EQ(count_of(rig_.outcome_of(second)), kKeys);
}

TEST_F(LongReadsTest, ATransactionAtARevisionThatIsCompactedWhileItWaitsIsRefused) {
  const Revision now = rig_.node.store.store().revision();
  rig_.begin("KV/Range", all_keys());
  etcdserverpb::TxnRequest old = three_ranges();
  for (auto& op : *old.mutable_success()) op.mutable_request_range()->set_revision(now.value);
  const auto second = rig_.begin("KV/Txn", old.SerializeAsString());
  const Revision later = rig_.node.store.put("key", "newer");
  ASSERT_TRUE(rig_.node.store.store().compact(later));
  run_one_job();
  run_one_job();
  EXPECT_EQ(rig_.outcome_of(second).message, "etcdserver: mvcc: required revision has been compacted");
}

}  // namespace
}  // namespace etcd::api
