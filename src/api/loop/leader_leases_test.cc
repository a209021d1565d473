#include "api/loop/leader_leases.h"

#include <gtest/gtest.h>

#include "api/loop/lease_messages.h"
#include "api/testing/asked_members.h"
#include "proto/lease.pb.h"

namespace etcd::api {
namespace {

using rpc::testing::framed;
using testing::ApiRig;
namespace pb = etcdserverpb;

constexpr std::int64_t kMillisecond = 1'000'000;

// A member that does not lead; the test answers for the leader.
struct LeaderLeasesTest : ::testing::Test, testing::AskedMembers {
  LeaderLeasesTest() {
    rig.node.cluster_state.members.push_back({.id = MemberId(0xb2), .name = "m2", .peer_urls = {"http://p:2", "http://p:3"}, .client_urls = {}});
    lead(0xb2);
  }
  void lead(std::uint64_t member) {
    rig.node.board.led_term.store(member == 0xa1 ? 7 : 0);
    rig.node.board.is_leader.store(member == 0xa1);
    rig.node.board.leader.store(member);
    rig.node.now.leader = MemberId(member);
  }
  std::int32_t keep_alive(const std::vector<std::int64_t>& ids) {
    const std::int32_t stream = rig.client().open_call("/etcdserverpb.Lease/LeaseKeepAlive", {});
    rig.settle();
    for (const std::int64_t id : ids) {
      pb::LeaseKeepAliveRequest request;
      request.set_id(id);
      rig.client().send(stream, framed(request.SerializeAsString()), false);
    }
    rig.settle();
    return stream;
  }
  std::int32_t time_to_live(std::int64_t id, bool keys) {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    request.set_keys(keys);
    return rig.begin("Lease/LeaseTimeToLive", request.SerializeAsString());
  }
  void answer(Result<node::PeerResponse> answer) { AskedMembers::answer(rig, std::move(answer)); }
  void pass(std::int64_t ns) { rig.pass(ns); }
  std::vector<pb::LeaseKeepAliveResponse> responses(std::int32_t stream) {
    std::vector<pb::LeaseKeepAliveResponse> all;
    for (const std::string& message : rig.answer_of(stream).messages()) EXPECT_TRUE(all.emplace_back().ParseFromString(message));
    return all;
  }
  static node::PeerResponse renewed(std::int64_t id, std::int64_t ttl_s) {
    return {200, with_empty_header(client::LeaseKeepAliveResponse{{}, id, ttl_s})};
  }

  ApiRig rig{options()};
};

TEST_F(LeaderLeasesTest, ARenewalIsPassedOnToTheLeaderAndAnsweredWithItsTtl) {
  const std::int32_t stream = keep_alive({5});
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].question.urls, (std::vector<std::string>{"http://p:2", "http://p:3"}));
  EXPECT_EQ(asked[0].question.method, "POST");
  EXPECT_EQ(asked[0].question.target, "/leases");
  EXPECT_EQ(asked[0].question.body, std::string("\x08\x05"));
  answer(renewed(5, 30));
  ASSERT_EQ(responses(stream).size(), 1u);
  EXPECT_EQ(responses(stream)[0].id(), 5);
  EXPECT_EQ(responses(stream)[0].ttl(), 30);
  EXPECT_EQ(responses(stream)[0].header().member_id(), 0xa1u);
  EXPECT_FALSE(rig.answer_of(stream).ended);
}

TEST_F(LeaderLeasesTest, ALeaseThatTheLeaderDoesNotKnowHasTtlZero) {
  const std::int32_t stream = keep_alive({5});
  answer(node::PeerResponse{404, "lease not found\n"});
  ASSERT_EQ(responses(stream).size(), 1u);
  EXPECT_EQ(responses(stream)[0].ttl(), 0);
  EXPECT_FALSE(rig.answer_of(stream).ended);
}

TEST_F(LeaderLeasesTest, ADescriptionIsPassedOnWithItsKeys) {
  const std::int32_t stream = time_to_live(5, true);
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].question.target, "/leases/internal");
  EXPECT_EQ(asked[0].question.body, std::string("\x0a\x04\x08\x05\x10\x01"));
  const client::LeaseTimeToLiveResponse described{{}, 5, 9, 10, {"a", "b"}};
  answer(node::PeerResponse{200, wrap_lease_message(with_empty_header(described))});
  pb::LeaseTimeToLiveResponse response;
  ASSERT_TRUE(response.ParseFromString(rig.outcome_of(stream).response));
  EXPECT_EQ(response.ttl(), 9);
  EXPECT_EQ(response.grantedttl(), 10);
  ASSERT_EQ(response.keys_size(), 2);
  EXPECT_EQ(response.keys(1), "b");
  EXPECT_EQ(response.header().revision(), 1);
}

TEST_F(LeaderLeasesTest, WhatFailsIsAskedAgainOfWhoeverLeadsThen) {
  rig.node.cluster_state.members.push_back({.id = MemberId(0xc3), .name = "m3", .peer_urls = {"http://p:4"}, .client_urls = {}});
  const std::int32_t stream = keep_alive({5});
  answer(fail(Errc::kIo, "connection refused"));
  EXPECT_TRUE(asked.empty());
  lead(0xc3);
  pass(60 * kMillisecond);
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].question.urls, std::vector<std::string>{"http://p:4"});
  answer(node::PeerResponse{400, "not a primary lessor\n"});
  pass(60 * kMillisecond);
  answer(renewed(5, 7));
  ASSERT_EQ(responses(stream).size(), 1u);
  EXPECT_EQ(responses(stream)[0].ttl(), 7);
}

// It may stand still, with all its connections open.
TEST_F(LeaderLeasesTest, WhatALeaderHasNotAnsweredIsAskedOfTheNextAndItsOwnAnswerCountsNoMore) {
  rig.node.cluster_state.members.push_back({.id = MemberId(0xc3), .name = "m3", .peer_urls = {"http://p:4"}, .client_urls = {}});
  std::vector<std::int64_t> ids;
  for (std::int64_t id = 1; id <= 20; ++id) ids.push_back(id);  // more than there are places
  const std::int32_t stream = keep_alive(ids);
  ASSERT_EQ(asked.size(), 16u);
  lead(0xc3);
  pass(60 * kMillisecond);
  ASSERT_EQ(asked.size(), 32u);
  EXPECT_EQ(asked[16].question.urls, std::vector<std::string>{"http://p:4"});
  for (std::int64_t id = 1; id <= 16; ++id) answer(renewed(id, 99));
  EXPECT_TRUE(responses(stream).empty());
  while (!asked.empty()) {
    const auto id = base::from_proto<client::LeaseKeepAliveRequest>(asked.front().question.body);
    ASSERT_TRUE(id);
    answer(renewed(id->ID, 7));
  }
  ASSERT_EQ(responses(stream).size(), 20u);
  for (const pb::LeaseKeepAliveResponse& response : responses(stream)) EXPECT_EQ(response.ttl(), 7);
}

TEST_F(LeaderLeasesTest, WhoHasBecomeTheLeaderMeanwhileAnswersItself) {
  bolt::WriteBatch changes;
  ASSERT_TRUE(rig.node.lessor.grant(LeaseId(5), 40, 0, changes));
  const std::int32_t stream = keep_alive({5});
  lead(0xa1);
  answer(node::PeerResponse{400, "not a primary lessor\n"});
  pass(60 * kMillisecond);
  ASSERT_EQ(responses(stream).size(), 1u);
  EXPECT_EQ(responses(stream)[0].ttl(), 40);
}

TEST_F(LeaderLeasesTest, AQuestionThatNobodyAnswersTimesOut) {
  const std::int32_t stream = time_to_live(5, false);
  EXPECT_EQ(asked.at(0).question.timeout.count(), 7'000 * kMillisecond);
  answer(node::PeerResponse{408, "waiting for node to catch up its applied index has timed out\n"});
  pass(6'900 * kMillisecond);
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_EQ(asked[0].question.timeout.count(), 100 * kMillisecond);
  pass(200 * kMillisecond);
  answer(fail(Errc::kIo, "timed out"));
  EXPECT_EQ(rig.outcome_of(stream).code, "14");
  EXPECT_EQ(rig.outcome_of(stream).message, "etcdserver: request timed out");
}

TEST_F(LeaderLeasesTest, AnAnswerAboutAnotherLeaseIsNone) {
  const std::int32_t stream = keep_alive({5});
  answer(renewed(6, 30));
  EXPECT_TRUE(responses(stream).empty());
  EXPECT_EQ(rig.answer_of(stream).grpc_message(), "etcdserver: request timed out");
}

TEST_F(LeaderLeasesTest, OnlySoManyQuestionsAreWithTheLeaderAtOnce) {
  std::vector<std::int64_t> ids;
  for (std::int64_t id = 1; id <= 100; ++id) ids.push_back(id);
  const std::int32_t stream = keep_alive(ids);
  EXPECT_EQ(asked.size(), 16u);
  for (std::int64_t id = 1; id <= 100; ++id) answer(renewed(id, id));
  ASSERT_EQ(responses(stream).size(), 100u);
  EXPECT_EQ(responses(stream)[99].ttl(), 100);
}

TEST_F(LeaderLeasesTest, SendsMoreQuestionsAtOnceToALeaderThatAnswers) {
  std::vector<std::int64_t> ids;
  for (std::int64_t id = 1; id <= 200; ++id) ids.push_back(id);
  keep_alive(ids);
  ASSERT_EQ(asked.size(), 16u);
  for (std::int64_t id = 1; id <= 10; ++id) answer(renewed(id, 7));
  EXPECT_EQ(asked.size(), 26u);
  for (std::int64_t id = 11; id <= 100; ++id) answer(renewed(id, 7));
  EXPECT_EQ(asked.size(), 32u);
}

}  // namespace
}  // namespace etcd::api
