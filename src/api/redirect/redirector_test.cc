#include "api/redirect/redirector.h"

#include <gtest/gtest.h>

#include <string>

#include "api/testing/api_rig.h"
#include "base/testing/units.h"
#include "proto/health.pb.h"
#include "proto/kv_service.pb.h"

namespace etcd::api {
namespace {

using node::Outage;
using rpc::testing::Fields;

constexpr const char* kGoRetries = "there is no connection available";
constexpr const char* kUnanswered = "not answered";
constexpr std::uint32_t kRefusedStream = 7;

class RedirectorTest : public ::testing::Test {
 protected:
  RedirectorTest() {
    rig_.node.linearizable = false;
    rig_.node.now.outage = Outage::kNoLeader;
  }

  static Fields go(const std::string& timeout = "10S") {
    return {
        {"user-agent", "grpc-go/1.70.0"}, {"client-api-version", "3.7"}, {"grpc-timeout", timeout}};
  }
  static std::string key(bool is_serializable = false) {
    etcdserverpb::RangeRequest request;  // Without the flag, it is a valid PutRequest, too.
    request.set_key("a");
    request.set_serializable(is_serializable);
    return request.SerializeAsString();
  }
  bool is_refused(std::int32_t stream) { return rig_.answer_of(stream).reset == kRefusedStream; }
  std::int32_t open(const std::string& method, const Fields& fields) {
    const std::int32_t stream = rig_.client().open_call("/etcdserverpb." + method, fields);
    rig_.settle();
    return stream;
  }
  // The two tries before it are sent away at once.
  std::int32_t begin_third_try(const char* method) {
    for (const char* timeout : {"60S", "58S"}) {
      EXPECT_EQ(rig_.call(method, key(), go(timeout)).message, kGoRetries);
      rig_.pass(2 * base::kSecond);
    }
    return rig_.begin(method, key(), go("56S"));
  }
  void pass(std::int64_t ms) {
    for (; ms > 0; ms -= 10) rig_.pass(10 * base::kMs);
  }

  const Fields streams_of_go_ = {{"user-agent", "grpc-go/1.70.0"}, {"client-api-version", "3.7"}};
  testing::ApiRig rig_;
};

TEST_F(RedirectorTest, GivesEachClientTheAnswerAfterWhichItRetries) {
  for (const char* method : {"KV/Put", "KV/Range", "KV/DeleteRange"})
    testing::expect_refused(rig_.call(method, key(), go()), "14", kGoRetries);
  for (const char* method : {"Lease/LeaseGrant", "Lease/LeaseTimeToLive", "Auth/Authenticate",
                             "Auth/UserList", "Maintenance/Alarm", "v3lockpb.Lock/Lock"})
    testing::expect_refused(rig_.call(method, "", go()), "14", kGoRetries);
  testing::expect_refused(
      rig_.call("KV/Compact", "", {{"user-agent", "etcdpp"}, {"etcdpp-retries", "unsent"}}), "14",
      "etcdserver: this member has no leader");
  EXPECT_TRUE(is_refused(rig_.begin("Lease/LeaseRevoke", "",
                                    {{"user-agent", "etcdpp"}, {"client-api-version", "3.7"}})));
  EXPECT_TRUE(rig_.node.proposed.empty() && rig_.node.barriers.empty());
  EXPECT_NE(rig_.http("GET", "/metrics").find("etcdpp_calls_sent_away_total 11"),
            std::string::npos);
}

TEST_F(RedirectorTest, LetsOtherClientsWaitUnlessTheOutageWillLast) {
  const Fields bare_grpc = {{"user-agent", "grpc-go/1.70.0"}};
  EXPECT_EQ(rig_.call("KV/Put", key(), bare_grpc).code, kUnanswered);
  EXPECT_EQ(rig_.node.proposed.at(0).requester, node::Requester::kWaitingClient);
  rig_.node.now.outage = Outage::kDiskFull;
  rig_.pass(1);
  testing::expect_refused(rig_.call("KV/Put", key(), bare_grpc), "14",
                          "etcdserver: this member takes no entries, since its disk is full");
}

TEST_F(RedirectorTest, AnswersWhatNeedsOnlyItsOwnState) {
  EXPECT_EQ(rig_.call("KV/Range", key(true), go()).code, "0");
  for (const char* method : {"Maintenance/Status", "Cluster/MemberList", "Lease/LeaseLeases"})
    EXPECT_EQ(rig_.call(method, "", go()).code, "0") << method;
}

TEST_F(RedirectorTest, KeepsNoLeaderForCallsThatRequireOne) {
  rig_.node.now.leader = MemberId();
  Fields fields = streams_of_go_;
  fields.emplace_back("hasleader", "true");
  EXPECT_EQ(rig_.call("KV/Put", key(), fields).message, "etcdserver: no leader");
  EXPECT_EQ(rig_.outcome_of(open("Watch/Watch", fields)).message, "etcdserver: no leader");
}

TEST_F(RedirectorTest, HoldsLaterTriesSoThatAHundredOutlastTheTimeout) {
  const std::int32_t get = begin_third_try("KV/Range");
  pass(990);
  EXPECT_EQ(rig_.outcome_of(get).code, kUnanswered);
  pass(40);
  EXPECT_EQ(rig_.outcome_of(get).message, kGoRetries);
}

TEST_F(RedirectorTest, HoldsNoNewCallsThatOnlyHaveTheSameRequest) {
  for (int call = 0; call < 60; ++call) {
    for (const char* timeout : {"1S", "2S"})
      EXPECT_EQ(rig_.call("KV/Range", key(), go(timeout)).message, kGoRetries);
    pass(100);
  }
  EXPECT_TRUE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, ServesAHeldCallIfTheMemberRecovers) {
  const std::int32_t retry = begin_third_try("KV/Put");
  rig_.node.now.outage = Outage::kNone;
  pass(30);
  ASSERT_EQ(rig_.node.proposed.size(), 1U);
  rig_.node.answer(base::Rope());
  rig_.settle();
  EXPECT_EQ(rig_.outcome_of(retry).code, "0");
}

TEST_F(RedirectorTest, RefusesNoCallOfJavaTwice) {
  const Fields java = {{"user-agent", "grpc-java-netty/1.70.0"}};
  EXPECT_TRUE(is_refused(rig_.begin("KV/Put", key(), java)));
  for (int call = 0; call < 3; ++call) EXPECT_FALSE(is_refused(rig_.begin("KV/Put", key(), java)));
}

TEST_F(RedirectorTest, DeletesTheKeyOfACanceledLockDespiteAnOutage) {
  rig_.node.now.outage = Outage::kNone;
  const std::int32_t lock = rig_.begin("v3lockpb.Lock/Lock", "\x0a\x01L\x10\x07", go());
  rig_.client().reset(lock, 8);
  rig_.node.now.outage = Outage::kDiskFull;
  rig_.settle();
  etcdserverpb::TxnResponse created;
  created.mutable_header()->set_revision(5);
  created.set_succeeded(true);
  rig_.node.answer(base::Rope(created.SerializeAsString()));
  rig_.settle();
  ASSERT_EQ(rig_.node.proposed.size(), 1U);
  EXPECT_FALSE(node::is_sent_away(rig_.node.proposed.front().requester, Outage::kDiskFull));
}

TEST_F(RedirectorTest, SendsAwayACallThatTheNodeReleasesButNotALaterStepOfALock) {
  rig_.node.now.outage = Outage::kNone;
  const std::int32_t put = rig_.begin("KV/Put", key(), go());
  const std::int32_t lock = rig_.begin("v3lockpb.Lock/Lock", "", go());
  for (int i = 0; i < 2; ++i) rig_.node.answer(fail(node::error_of(Outage::kDiskFull)));
  rig_.settle();
  EXPECT_EQ(rig_.outcome_of(put).message, kGoRetries);
  EXPECT_EQ(rig_.outcome_of(lock).code, "2");
}

TEST_F(RedirectorTest, AsksAClientThatKeepsComingBackToReconnect) {
  const std::int32_t put = begin_third_try("KV/Put");
  pass(60);
  EXPECT_TRUE(rig_.client().goaways().empty());
  pass(40);
  EXPECT_EQ(rig_.outcome_of(put).message, kGoRetries);
  EXPECT_FALSE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, RefusesAStreamOnceAndLetsItsSecondTryStay) {
  EXPECT_TRUE(is_refused(open("Watch/Watch", streams_of_go_)));
  const std::int32_t second = open("Watch/Watch", streams_of_go_);
  EXPECT_FALSE(is_refused(second));
  EXPECT_EQ(rig_.outcome_of(second).code, kUnanswered);
}

TEST_F(RedirectorTest, EndsSilentWatchesButNoRenewalsOnAMemberThatIsBehind) {
  rig_.node.now.outage = Outage::kNone;
  Fields insisting = streams_of_go_;
  insisting.emplace_back("hasleader", "true");
  const std::int32_t watch = open("Watch/Watch", streams_of_go_);
  const std::int32_t unknown_watch = open("Watch/Watch", {});
  const std::int32_t renewals = open("Lease/LeaseKeepAlive", insisting);
  rig_.node.now.outage = Outage::kBehind;
  rig_.node.now.stall = node::Stall::kNoEntries;
  const std::int32_t later_renewals = open("Lease/LeaseKeepAlive", insisting);
  pass(10'000);
  testing::expect_refused(rig_.outcome_of(watch), "14",
                          "etcdserver: this member is far behind its leader");
  for (const std::int32_t stream : {unknown_watch, renewals, later_renewals}) {
    EXPECT_FALSE(is_refused(stream));
    EXPECT_EQ(rig_.outcome_of(stream).code, kUnanswered);
  }
  rig_.node.now.outage = Outage::kNoLeader;
  pass(300);
  EXPECT_EQ(rig_.outcome_of(renewals).code, "14");
}

TEST_F(RedirectorTest, ReportsTheOutageInTheHealthServiceAndTheMetrics) {
  using grpc::health::v1::HealthCheckResponse;
  const auto health = [&] {
    pass(300);
    const std::string response = rig_.call("grpc.health.v1.Health/Check", "").response;
    return testing::parse<HealthCheckResponse>(response).status();
  };
  EXPECT_EQ(health(), HealthCheckResponse::SERVING);
  EXPECT_TRUE(rig_.lines->has("member cannot serve"));
  pass(10'000);
  EXPECT_EQ(health(), HealthCheckResponse::NOT_SERVING);
  EXPECT_NE(rig_.http("GET", "/metrics").find("etcdpp_outage{cause=\"no_leader\"} 1"),
            std::string::npos);
  rig_.node.now.outage = Outage::kNone;
  EXPECT_EQ(health(), HealthCheckResponse::SERVING);
}

TEST(Retries, ForgetsOldKeysAndKeepsThoseThatComeBack) {
  using std::chrono::seconds;
  Retries retries(seconds(5));
  const auto age_at = [&](int now) { return retries.age_of(1, seconds(now)); };
  (void)age_at(100);
  EXPECT_EQ(age_at(101), seconds(0));
  for (int now = 102; now <= 130; ++now) EXPECT_EQ(age_at(now), seconds(now - 100));
  for (const int now : {141, 141, 141}) EXPECT_EQ(age_at(now), seconds(0));
  for (std::uint64_t key = 2; key < 2 * Retries::kMaxKeys + 2; ++key)
    (void)retries.age_of(key, seconds(141));
  EXPECT_EQ(age_at(142), seconds(0));
}

}  // namespace
}  // namespace etcd::api
