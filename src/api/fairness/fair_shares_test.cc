// The services keep to their clients' turns and windows.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>

#include "api/fairness/write_windows.h"
#include "api/kv/write_cost.h"
#include "api/testing/api_rig.h"
#include "api/testing/asked_members.h"
#include "api/testing/auth_world.h"
#include "proto/kv_service.pb.h"
#include "proto/lease.pb.h"
#include "proto/lock.pb.h"
#include "proto/watch.pb.h"

namespace etcd::api {
namespace {

using testing::AuthWorld;

constexpr std::uint32_t kCancel = 8;  // an error code of HTTP/2

class FairSharesTest : public ::testing::Test, protected testing::AskedMembers {
 protected:
  // One connection serves both clients: root floods, and keeper is modest.
  void flood(const std::string& method, const google::protobuf::MessageLite& request, int count) {
    for (int i = 0; i < count; ++i) {
      rig_.client().call("/etcdserverpb." + method, request.SerializeAsString(),
                         AuthWorld::as("root"));
    }
    rig_.settle();
  }
  std::int32_t lock() {
    v3lockpb::LockRequest request;
    request.set_name("k");
    request.set_lease(1);
    return rig_.begin("v3lockpb.Lock/Lock", request.SerializeAsString(), AuthWorld::as("root"));
  }
  // This member is a follower from here on.
  void follow() {
    rig_.node.cluster_state.members.push_back(
        {.id = MemberId(0xb2), .name = "m2", .peer_urls = {"http://p:2"}, .client_urls = {}});
    rig_.node.board.led_term.store(0);
    rig_.node.board.is_leader.store(false);
    rig_.node.board.leader.store(0xb2);
    rig_.node.now.leader = MemberId(0xb2);
  }
  void fill(int keys) {
    for (int i = 0; i < keys; ++i) rig_.node.store.put("k" + std::to_string(i), "v");
  }
  static etcdserverpb::PutRequest small_put() {
    etcdserverpb::PutRequest put;
    put.set_key("k");
    return put;
  }
  static etcdserverpb::DeleteRangeRequest delete_all() {
    etcdserverpb::DeleteRangeRequest erase;
    erase.set_key("k");
    erase.set_range_end("l");
    return erase;
  }

  testing::ApiRig rig_{options()};
  const AuthWorld users_{rig_};
};

TEST_F(FairSharesTest, ProposesAnotherClientsWriteBeforeWaitingPutsAndGrants) {
  flood("KV/Put", small_put(), 600);
  flood("Lease/LeaseGrant", etcdserverpb::LeaseGrantRequest(), 600);
  rig_.begin("KV/Put", small_put().SerializeAsString(), AuthWorld::as("keeper"));
  ASSERT_EQ(rig_.node.proposed.size(), 1025U);
  EXPECT_EQ(rig_.node.proposed.back().who.name, "keeper");
  for (int i = 0; i < 100; ++i) rig_.node.answer(base::Rope());
  rig_.settle();
  ASSERT_EQ(rig_.node.proposed.size(), 1025U);
  EXPECT_EQ(rig_.node.proposed.back().who.name, "root");
}

TEST_F(FairSharesTest, GivesCompactionsAWindowOfTheirOwn) {
  flood("KV/Put", small_put(), 1100);
  flood("KV/Compact", etcdserverpb::CompactionRequest(), 1100);
  EXPECT_EQ(rig_.node.proposed.size(), 2 * 1024U);
  EXPECT_EQ(rig_.node.proposed.back().kind, node::RequestKind::kCompaction);
}

TEST_F(FairSharesTest, WeighsADeleteByTheKeysOfItsRange) {
  fill(1024);
  flood("KV/DeleteRange", delete_all(), 100);
  EXPECT_EQ(std::ssize(rig_.node.proposed), WriteWindow::kSize / (1024 * kCostOfKeyWritten));
}

TEST_F(FairSharesTest, WeighsATxnByTheKeysThatItReads) {
  fill(1024);
  etcdserverpb::TxnRequest txn;
  *txn.add_success()->mutable_request_put() = small_put();
  etcdserverpb::RangeRequest& range = *txn.add_failure()->mutable_request_range();
  range.set_key("k");
  range.set_range_end("l");
  flood("KV/Txn", txn, 100);
  EXPECT_EQ(std::ssize(rig_.node.proposed), WriteWindow::kSize / (1024 * kCostOfKeyRead));
}

TEST_F(FairSharesTest, WeighsALockByTheKeysOfItsName) {
  for (int i = 0; i < 1024; ++i) rig_.node.store.put("k/" + std::to_string(i), "");
  for (int i = 0; i < 100; ++i) lock();
  EXPECT_LE(std::ssize(rig_.node.proposed), WriteWindow::kSize / (1024 * kCostOfKeyRead));
}

TEST_F(FairSharesTest, DeletesTheKeyOfACanceledLockBeforeWaitingWrites) {
  rig_.client().reset(lock(), kCancel);
  flood("KV/Put", small_put(), 1100);
  etcdserverpb::TxnResponse created;
  created.mutable_header()->set_revision(5);
  created.set_succeeded(true);
  rig_.node.answer(base::Rope(created.SerializeAsString()));
  rig_.settle();
  EXPECT_EQ(std::ranges::count(rig_.node.proposed, node::RequestKind::kTxn,
                               &testing::FakeNode::Proposed::kind),
            1);
}

TEST_F(FairSharesTest, DropsAWaitingWriteWhoseCallIsCanceled) {
  flood("KV/Put", small_put(), 1024);
  rig_.client().reset(rig_.begin("KV/Put", small_put().SerializeAsString(), AuthWorld::as("root")),
                      kCancel);
  rig_.settle();
  rig_.node.answer(base::Rope());
  rig_.settle();
  EXPECT_EQ(rig_.node.proposed.size(), 1023U);
}

TEST_F(FairSharesTest, PausesHeavyWritesForAClientThatOnlyRenewsALease) {
  fill(1024);
  const std::int32_t renewals =
      rig_.client().open_call("/etcdserverpb.Lease/LeaseKeepAlive", AuthWorld::as("keeper"));
  rig_.client().send(renewals, rpc::testing::framed(""), false);
  rig_.settle();
  flood("KV/DeleteRange", delete_all(), 100);
  rig_.pass(rpc::kSecond / 10);
  while (!rig_.node.proposed.empty()) rig_.node.answer(base::Rope());
  rig_.settle();
  EXPECT_TRUE(rig_.node.proposed.empty());
  rig_.pass(rpc::kSecond / 9);
  EXPECT_FALSE(rig_.node.proposed.empty());
}

TEST_F(FairSharesTest, SpreadsTheReadsThatOneBarrierReleasesOverSeveralPasses) {
  rig_.node.linearizable = false;
  etcdserverpb::RangeRequest range;
  range.set_key("k");
  flood("KV/Range", range, 200);
  for (auto& barrier : std::exchange(rig_.node.barriers, {})) barrier({});
  const auto answered = [&] {
    int count = 0;
    for (std::int32_t stream = 1; stream < 400; stream += 2) count += rig_.answer_of(stream).ended;
    return count;
  };
  rig_.clock.step_ns = 2'000'000;  // a tenth of a lone client's turn
  rig_.run_pass();
  EXPECT_LE(answered(), 10);
  rig_.settle();
  EXPECT_EQ(answered(), 200);
}

TEST_F(FairSharesTest, SpreadsOneRevisionForManyWatchesOverSeveralPasses) {
  constexpr std::size_t kWatches = 3000;
  etcdserverpb::WatchRequest create;
  create.mutable_create_request()->set_key("k");
  std::string creates;
  for (std::size_t i = 0; i < kWatches; ++i) {
    creates += rpc::testing::framed(create.SerializeAsString());
  }
  const std::int32_t stream =
      rig_.client().open_call("/etcdserverpb.Watch/Watch", AuthWorld::as("root"));
  rig_.client().send(stream, creates, false);
  rig_.settle();
  rig_.node.store.put("k", "v");
  rig_.node.signals.published();
  rig_.clock.step_ns = 2'000'000;  // a tenth of a lone client's turn
  rig_.run_pass();
  EXPECT_LT(rig_.answer_of(stream).messages().size(), kWatches + 1000);
  rig_.settle();
  const std::vector<std::string> messages = rig_.answer_of(stream).messages();
  EXPECT_EQ(messages.size(), 2 * kWatches);
  EXPECT_EQ(std::set(messages.begin(), messages.end()).size(), 2 * kWatches);
}

TEST_F(FairSharesTest, ListsLeasesOnceAtATimeForEachClient) {
  std::vector<std::int32_t> streams;
  for (const char* user : {"root", "root", "root", "root", "root", "root", "keeper"}) {
    streams.push_back(
        rig_.client().call("/etcdserverpb.Lease/LeaseLeases", "", AuthWorld::as(user)));
  }
  for (int i = 0; i < 100 && !rig_.answer_of(streams.back()).ended; ++i) rig_.run_pass();
  EXPECT_FALSE(rig_.answer_of(streams[5]).ended);
  rig_.settle();
  for (const std::int32_t stream : streams) EXPECT_EQ(rig_.outcome_of(stream).code, "0");
}

TEST_F(FairSharesTest, TimesOutCallsThatWaitForASlot) {
  follow();
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_keys(true);
  flood("Lease/LeaseTimeToLive", request, 40);
  const std::int32_t last =
      rig_.begin("Lease/LeaseTimeToLive", request.SerializeAsString(), AuthWorld::as("root"));
  rig_.pass(8 * rpc::kSecond);
  for (int i = 0; i < 8 && !asked.empty(); ++i) answer(rig_, node::PeerResponse{404, ""});
  EXPECT_EQ(rig_.outcome_of(last).message, "etcdserver: request timed out");
}

TEST_F(FairSharesTest, LetsClientsTakeTurnsInAskingTheLeaderAboutLeases) {
  follow();
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(1);
  flood("Lease/LeaseTimeToLive", request, 200);
  request.set_id(2);
  rig_.begin("Lease/LeaseTimeToLive", request.SerializeAsString(), AuthWorld::as("keeper"));
  const std::string flooders = asked.front().question.body;
  for (int i = 0; i < 2; ++i) answer(rig_, node::PeerResponse{404, ""});
  EXPECT_TRUE(
      std::ranges::any_of(asked, [&](const Asked& one) { return one.question.body != flooders; }));
}

}  // namespace
}  // namespace etcd::api
