#include "api/redirect/redirector.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <utility>

#include "api/testing/api_rig.h"
#include "api/testing/auth_world.h"
#include "base/testing/units.h"
#include "proto/health.pb.h"
#include "proto/kv_service.pb.h"

namespace etcd::api {
namespace {

using node::Outage;
using rpc::testing::Fields;

constexpr const char* kGoRetries = "there is no connection available";
constexpr const char* kTimedOut = "etcdserver: request timed out";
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
    for (const char* timeout : {"60000m", "59800m"}) {
      EXPECT_EQ(rig_.call(method, key(), go(timeout)).message, kGoRetries);
      rig_.pass(200 * base::kMs);
    }
    return rig_.begin(method, key(), go("59600m"));
  }
  void pass(std::int64_t ms) {
    for (; ms > 0; ms -= 10) rig_.pass(10 * base::kMs);
  }
  // Tries 100 times, or until `last_answer`, and returns the seconds that this took. As a client
  // with five endpoints does, it pauses after every third try.
  std::int64_t retry(const char* method, const std::string& request, const Fields& fields,
                     const std::string& last_answer = {}) {
    const std::int64_t began_ns = rig_.clock.now_ns;
    for (int tries = 1; tries <= 100; ++tries) {
      const std::int32_t stream = rig_.begin(method, request, fields);
      while (rig_.outcome_of(stream).code == kUnanswered) rig_.pass(100 * base::kMs);
      if (rig_.outcome_of(stream).message == last_answer) break;
      EXPECT_EQ(rig_.outcome_of(stream).code, "14");
      rig_.pass(round_trip_ms_ * base::kMs);
      if (tries % 3 == 0) rig_.pass(25 * base::kMs);
    }
    return (rig_.clock.now_ns - began_ns) / base::kSecond;
  }
  bool stays(std::int32_t stream) {
    return !is_refused(stream) && rig_.outcome_of(stream).code == kUnanswered;
  }
  void set_outage(Outage outage) {
    rig_.node.now.outage = outage;
    rig_.pass(1);
  }
  void fence() {
    rig_.node.integrity().report({.kind = node::Fault::Kind::kDifferentState,
                                  .finder = node::Finder::kDigest,
                                  .detail = "why"});
    set_outage(Outage::kFenced);
  }
  Fields requiring_leader() const {
    Fields fields = streams_of_go_;
    fields.emplace_back("hasleader", "true");
    return fields;
  }

  const Fields java_ = {{"user-agent", "grpc-java-netty/1.70.0"}};
  const Fields streams_of_go_ = {{"user-agent", "grpc-go/1.70.0"}, {"client-api-version", "3.7"}};
  std::int64_t round_trip_ms_ = 0;
  testing::ApiRig rig_;
};

TEST_F(RedirectorTest, GivesEachClientTheAnswerAfterWhichItRetries) {
  for (const char* method : {"KV/Put", "KV/Range", "KV/DeleteRange"})
    testing::expect_refused(rig_.call(method, key(), go()), "14", kGoRetries);
  for (const char* method : {"Lease/LeaseGrant", "Lease/LeaseTimeToLive", "Auth/Authenticate",
                             "Auth/UserList", "Maintenance/Alarm", "v3lockpb.Lock/Lock"})
    testing::expect_refused(rig_.call(method, "", go()), "14", kGoRetries);
  testing::expect_refused(rig_.call("KV/Compact", "", {{"user-agent", "etcdpp"}}), "14",
                          "etcdserver: this member has no leader");
  EXPECT_TRUE(rig_.node.proposed.empty() && rig_.node.barriers.empty());
  EXPECT_NE(rig_.http("GET", "/metrics").find("etcdpp_calls_sent_away_total 10"),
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
  const Fields fields = requiring_leader();
  EXPECT_EQ(rig_.call("KV/Put", key(), fields).message, "etcdserver: no leader");
  EXPECT_EQ(rig_.outcome_of(open("Watch/Watch", fields)).message, "etcdserver: no leader");
}

TEST_F(RedirectorTest, AdmitsAWatchThatRequiresALeaderDuringAQuickElection) {
  set_outage(Outage::kNone);
  pass(300);
  rig_.node.now.leader = MemberId();
  pass(500);
  EXPECT_TRUE(stays(open("Watch/Watch", requiring_leader())));
  pass(500);
  EXPECT_EQ(rig_.outcome_of(open("Watch/Watch", requiring_leader())).message,
            "etcdserver: no leader");
}

TEST_F(RedirectorTest, SaysNoLeaderOnlyToWatchesAndProbesWhileItIsBehind) {
  rig_.node.now.stall = node::Stall::kNoEntries;
  set_outage(Outage::kBehind);
  const Fields fields = requiring_leader();
  EXPECT_EQ(rig_.call("KV/Put", key(), fields).message, kGoRetries);
  EXPECT_EQ(rig_.call("Maintenance/Status", "", fields).code, "0");
  EXPECT_EQ(rig_.call("grpc.health.v1.Health/Check", "", fields).message, "etcdserver: no leader");
  EXPECT_EQ(rig_.outcome_of(open("Watch/Watch", fields)).message, "etcdserver: no leader");
}

TEST_F(RedirectorTest, AsksWatchersToReconnectAtAStop) {
  set_outage(Outage::kNone);
  const std::int32_t watch = open("Watch/Watch", streams_of_go_);
  pass(1100);
  rig_.api().stop();
  rig_.settle();
  EXPECT_EQ(rig_.outcome_of(watch).message, "etcdserver: server stopped");
  EXPECT_FALSE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, LetsACallWithoutADeadlineOutlastTenMinutesOnOneConnection) {
  EXPECT_GT(retry("KV/Range", key(), streams_of_go_), 600);
  EXPECT_GT(retry("KV/Put", key(), streams_of_go_, kTimedOut), 600);
  EXPECT_GT(retry("Lease/LeaseGrant", "", streams_of_go_), 600);
  EXPECT_TRUE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, TimesOutTheReadsThatGoDoesNotRetry) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_range()->set_key("a");
  EXPECT_EQ(retry("KV/Txn", txn.SerializeAsString(), streams_of_go_, kTimedOut), 8);
  for (int login = 0; login < 2; ++login)
    EXPECT_EQ(retry("Auth/Authenticate", "", streams_of_go_, kTimedOut), 8);
}

TEST_F(RedirectorTest, GivesTheProxyTimeoutsToPassOn) {
  const Fields proxy = {{"user-agent", "etcdpp"}};
  EXPECT_EQ(retry("KV/Put", key(), proxy, "context deadline exceeded"), 8);
  EXPECT_EQ(retry("KV/Range", key(), proxy, kTimedOut), 12);
}

TEST_F(RedirectorTest, HoldsATryOnlyForTheAgeOfItsCall) {
  const std::int32_t get = begin_third_try("KV/Range");
  pass(390);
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

TEST_F(RedirectorTest, RecognizesARetryByItsDeadlineAfterAnyGap) {
  for (const char* timeout : {"900S", "600S"}) {
    EXPECT_EQ(rig_.call("KV/Range", key(), go(timeout)).message, kGoRetries);
    rig_.pass(300 * base::kSecond);
  }
  EXPECT_EQ(rig_.call("KV/Range", key(), go("300S")).code, kUnanswered);
}

TEST_F(RedirectorTest, LetsAFarClientWithoutADeadlineWaitAsWithEtcd) {
  round_trip_ms_ = 600;
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_range()->set_key("a");
  EXPECT_EQ(retry("KV/Txn", txn.SerializeAsString(), streams_of_go_, kTimedOut), 8);
  EXPECT_GT(retry("KV/Range", key(), streams_of_go_), 700);
  for (const bool is_third : {false, false, true}) {
    EXPECT_EQ(stays(open("Lease/LeaseKeepAlive", streams_of_go_)), is_third);
    pass(600);
  }
}

TEST_F(RedirectorTest, HoldsNoCallOfASlowPollerWhileOtherMembersServe) {
  set_outage(Outage::kDiskFull);
  for (int call = 0; call < 10; ++call) {
    EXPECT_EQ(rig_.call("KV/Range", key(), streams_of_go_).message, kGoRetries);
    pass(2100);
  }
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
  rig_.node.now.outage = Outage::kBehind;
  EXPECT_TRUE(is_refused(rig_.begin("KV/Put", key(), java_)));
  for (int call = 0; call < 3; ++call) EXPECT_FALSE(is_refused(rig_.begin("KV/Put", key(), java_)));
}

TEST_F(RedirectorTest, LetsCallsThatOnlyGrpcRetriesWaitForALeader) {
  EXPECT_TRUE(stays(rig_.begin("KV/RangeStream", key(), go())));
  EXPECT_TRUE(stays(rig_.begin("KV/Put", key(), java_)));
  EXPECT_TRUE(stays(open("Watch/Watch", java_)));
}

TEST_F(RedirectorTest, RefusesAStreamedListOnceUnlessTheOutageWillLast) {
  set_outage(Outage::kBehind);
  EXPECT_TRUE(is_refused(rig_.begin("KV/RangeStream", key(), go())));
  EXPECT_TRUE(is_refused(rig_.begin("KV/RangeStream", "\x0a\x01z", go())));
  EXPECT_TRUE(stays(rig_.begin("KV/RangeStream", key(), go())));
  set_outage(Outage::kDiskFull);
  for (int call = 0; call < 3; ++call)
    EXPECT_TRUE(is_refused(rig_.begin("KV/RangeStream", key(), go())));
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

TEST_F(RedirectorTest, AsksAClientThatKeepsComingBackToReconnectIfOthersServe) {
  set_outage(Outage::kBehind);
  pass(1000);
  const std::int32_t put = begin_third_try("KV/Put");
  pass(60);
  EXPECT_TRUE(rig_.client().goaways().empty());
  pass(40);
  EXPECT_EQ(rig_.outcome_of(put).message, kGoRetries);
  EXPECT_FALSE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, AsksGoToReconnectAtTheFirstRenewalOnAFencedMember) {
  fence();
  pass(1100);
  EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", streams_of_go_)));
  EXPECT_FALSE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, AsksGoToReconnectAtTheFirstWatchOnAFullDisk) {
  set_outage(Outage::kDiskFull);
  pass(1100);
  EXPECT_TRUE(is_refused(open("Watch/Watch", streams_of_go_)));
  EXPECT_FALSE(rig_.client().goaways().empty());
}

// A new connection would make gRPC choose a member at random for its only retry.
TEST_F(RedirectorTest, AsksJavaToReconnectOnlyAtItsRetry) {
  fence();
  pass(1100);
  EXPECT_TRUE(is_refused(open("Watch/Watch", java_)));
  EXPECT_TRUE(rig_.client().goaways().empty());
  EXPECT_TRUE(is_refused(open("Watch/Watch", java_)));
  EXPECT_FALSE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, KeepsTheConnectionOfARefusedStreamWithoutALeader) {
  pass(1100);
  EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", streams_of_go_)));
  EXPECT_TRUE(rig_.client().goaways().empty());
}

TEST_F(RedirectorTest, RefusesAStreamOnceAndLetsItsSecondTryStay) {
  EXPECT_TRUE(is_refused(open("Watch/Watch", streams_of_go_)));
  EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", streams_of_go_)));
  pass(300);  // The streams try two other members.
  const std::int32_t watch = open("Watch/Watch", streams_of_go_);
  const std::int32_t renewals = open("Lease/LeaseKeepAlive", streams_of_go_);
  pass(20'000);
  EXPECT_TRUE(stays(watch));
  EXPECT_TRUE(stays(renewals));
}

TEST_F(RedirectorTest, TellsFrequentRenewalsApartByTheirDeadlines) {
  for (int call = 0; call < 3; ++call) {
    EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", go())));
    pass(200);
  }
}

TEST_F(RedirectorTest, LetsARenewalWithADeadlineSendItsRequestToAFencedMember) {
  fence();
  EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", go())));
  const std::int32_t second = open("Lease/LeaseKeepAlive", go());
  EXPECT_TRUE(stays(second));
  rig_.client().send(second, std::string(5, '\0'), false);  // An empty message.
  rig_.settle();
  EXPECT_EQ(rig_.outcome_of(second).code, "14");
}

TEST_F(RedirectorTest, EndsAPlainWatchOnlyOnAFullDisk) {
  set_outage(Outage::kNone);
  const std::int32_t watch = open("Watch/Watch", streams_of_go_);
  for (const Outage outage : {Outage::kNoLeader, Outage::kBehind, Outage::kDbStalled}) {
    set_outage(outage);
    pass(10'000);
    EXPECT_TRUE(stays(watch)) << node::name_of(outage);
  }
  set_outage(Outage::kDiskFull);
  pass(300);
  EXPECT_EQ(rig_.outcome_of(watch).code, "14");
}

TEST_F(RedirectorTest, EndsNoRenewalsOnAMemberThatIsBehind) {
  set_outage(Outage::kNone);
  const std::int32_t renewals = open("Lease/LeaseKeepAlive", requiring_leader());
  rig_.node.now.stall = node::Stall::kNoEntries;
  set_outage(Outage::kBehind);
  const std::int32_t later_renewals = open("Lease/LeaseKeepAlive", requiring_leader());
  pass(10'000);
  EXPECT_TRUE(stays(renewals));
  EXPECT_TRUE(stays(later_renewals));
}

TEST_F(RedirectorTest, SendsRenewalsAwayOnceAndThenSaysNoLeaderWhenEtcdDoes) {
  set_outage(Outage::kNone);
  Fields with_token = requiring_leader();
  with_token.emplace_back("token", "token");
  const std::int32_t logged_in = open("Lease/LeaseKeepAlive", with_token);
  const std::int32_t first = open("Lease/LeaseKeepAlive", requiring_leader());
  pass(1100);
  rig_.node.now.leader = MemberId();
  set_outage(Outage::kNoLeader);
  pass(700);
  EXPECT_EQ(rig_.outcome_of(first).message, "etcdserver: this member has no leader");
  EXPECT_EQ(rig_.outcome_of(logged_in).message, "etcdserver: no leader");
  EXPECT_TRUE(is_refused(open("Lease/LeaseKeepAlive", requiring_leader())));
  const std::int32_t returned = open("Lease/LeaseKeepAlive", requiring_leader());
  pass(2000);
  EXPECT_TRUE(stays(returned));
  pass(400);
  for (const std::int32_t stream : {returned, open("Lease/LeaseKeepAlive", requiring_leader())})
    EXPECT_EQ(rig_.outcome_of(stream).message, "etcdserver: no leader");
  EXPECT_TRUE(rig_.client().goaways().empty());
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

// Another member has given out the token, at an index that this member has not applied.
class NewerTokenTest : public RedirectorTest {
 protected:
  static Fields with_newer_token(Fields fields) {
    fields.emplace_back("token", "root.1000000");
    return fields;
  }
  std::int32_t list(const std::string& request = key(true)) {
    return rig_.begin("KV/RangeStream", request, with_newer_token(go()));
  }
  void end_barriers(const Status& result) {
    for (auto& barrier : std::exchange(rig_.node.barriers, {})) barrier(result);
    rig_.settle();
  }

  testing::AuthWorld world_{rig_};
};

TEST_F(NewerTokenTest, LetsTheLastTryOfAStreamWaitUntilItTimesOut) {
  for (const Outage outage : {Outage::kNoLeader, Outage::kBehind}) {
    SCOPED_TRACE(node::name_of(outage));
    set_outage(outage);
    pass(1000);
    EXPECT_TRUE(is_refused(list()));
    EXPECT_TRUE(is_refused(list("\x0a\x01z")));
    EXPECT_TRUE(is_refused(open("Watch/Watch", with_newer_token(java_))));
    const std::array last_tries = {list(), open("Watch/Watch", with_newer_token(java_))};
    for (const std::int32_t stream : last_tries) EXPECT_TRUE(stays(stream));
    end_barriers(fail(Errc::kTimeout));
    for (const std::int32_t stream : last_tries)
      EXPECT_EQ(rig_.outcome_of(stream).message, kTimedOut);
  }
}

TEST_F(NewerTokenTest, ServesTheLastTryIfTheMemberCatchesUp) {
  EXPECT_TRUE(is_refused(list()));
  const std::int32_t last_try = list();
  set_outage(Outage::kNone);
  rig_.node.token_listener(auth::TokenAssigned{"root", "root.1000000"});
  end_barriers({});
  EXPECT_EQ(rig_.outcome_of(last_try).code, "0");
}

TEST_F(NewerTokenTest, SaysNoLeaderToCallsThatRequireOneAndFirstMovesAStream) {
  rig_.node.now.leader = MemberId();
  set_outage(Outage::kNoLeader);
  const Fields of_go = with_newer_token(requiring_leader());
  const Fields of_another_client = with_newer_token({{"hasleader", "true"}});
  const auto expect_no_leader = [&](const char* method, const Fields& fields) {
    const std::int32_t stream = rig_.begin(method, key(), fields);
    EXPECT_EQ(rig_.outcome_of(stream).message, "etcdserver: no leader") << method;
  };
  for (const char* method : {"KV/Put", "KV/Range"}) {
    expect_no_leader(method, of_another_client);
    expect_no_leader(method, of_go);
  }
  for (const char* method :
       {"KV/RangeStream", "Watch/Watch", "Lease/LeaseKeepAlive", "v3electionpb.Election/Observe"}) {
    expect_no_leader(method, of_another_client);
    EXPECT_TRUE(is_refused(rig_.begin(method, key(), of_go))) << method;
    expect_no_leader(method, of_go);
  }
}

TEST_F(NewerTokenTest, SendsACallThatRequiresALeaderAwayFromAFencedMember) {
  rig_.node.now.leader = MemberId();
  fence();
  EXPECT_EQ(rig_.call("KV/Put", key(), with_newer_token(requiring_leader())).message, kGoRetries);
}

TEST_F(NewerTokenTest, RefusesEachTryIfTheClientRetriesOrTheOutageWillLast) {
  for (int call = 0; call < 3; ++call)
    EXPECT_TRUE(is_refused(open("Watch/Watch", with_newer_token(streams_of_go_))));
  set_outage(Outage::kDiskFull);
  for (int call = 0; call < 3; ++call) EXPECT_TRUE(is_refused(list()));
}

TEST(Retries, ForgetsAKeyWhenItExpiresOrAfterManyOthers) {
  using std::chrono::seconds;
  Retries retries;
  const auto count_at = [&](std::uint64_t key, int now) {
    return retries.count(key, seconds(now), [&](Retries::Tries& tries) {
      tries.expires_at = seconds(now + 5);
      return tries.count;
    });
  };
  for (int now = 100; now <= 130; now += 5) EXPECT_EQ(count_at(0, now), now / 5 - 19);
  EXPECT_EQ(count_at(0, 136), 1U);
  for (std::uint64_t key = 1; key < Retries::kMaxKeys; ++key) count_at(key, 136);
  EXPECT_EQ(count_at(0, 136), 2U);
  for (std::uint64_t key = 1; key <= 2 * Retries::kMaxKeys; ++key) count_at(key, 136);
  EXPECT_EQ(count_at(0, 136), 1U);
}

}  // namespace
}  // namespace etcd::api
