#include "client/claim.h"

#include <gtest/gtest.h>

#include <chrono>
#include <thread>

#include "client/testing/fake_lock_service.h"
#include "client/testing/when.h"

namespace etcd::client {
namespace {

using namespace std::chrono_literals;
using testing::When;

class ClaimTest : public ::testing::Test {
 protected:
  // Runs the loop until the condition holds. False if it never does.
  bool eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 2000 && !condition(); ++i) (void)loop_.run_for(5ms);
    return condition();
  }
  bool is_eventually_lost(const Claim& claim) {
    return eventually([&] { return claim.is_lost(); });
  }
  // Runs `action` as soon as a client watches `key`.
  When once_watched(const std::string& key, std::function<void()> action) {
    return {loop_, [this, key] { return service_.is_watched(key); }, std::move(action)};
  }

  EventLoop loop_;
  testing::FakeEtcd etcd_{loop_};
  testing::FakeLockService service_{etcd_};
  const std::string address_ = etcd_.start();
  const std::unique_ptr<Client> client_ = Client::open(loop_, {.endpoints = {address_}}).value();
  Claim claim_{*client_, "job", "", 1h};  // so long that no renewal reveals a loss
};

TEST_F(ClaimTest, WaitsForAllRivalsThatCameFirst) {
  service_.put("job/first");
  service_.put("job/second");
  service_.put("jobs/other");
  const When second = once_watched("job/second", [&] { service_.erase("job/second"); });
  const When first = once_watched("job/first", [&] {
    service_.put("job/later");
    service_.erase("job/first");
  });
  ASSERT_TRUE(claim_.acquire());
  ASSERT_EQ(service_.keys().size(), 3u);
  EXPECT_EQ(service_.keys()[1].key, claim_.key());
  EXPECT_FALSE(claim_.is_lost());
  claim_.release();
  EXPECT_EQ(service_.keys().size(), 2u);
  EXPECT_FALSE(claim_.is_lost());
}

TEST_F(ClaimTest, PassesToARivalWhenTheLeaseEnds) {
  ASSERT_TRUE(claim_.acquire());
  const std::int64_t lease = service_.last_lease();
  Claim rival(*client_, "job", "", 1h);
  const When waiting(
      loop_, [&] { return service_.keys().size() == 2; }, [&] { service_.revoke(lease); });
  ASSERT_TRUE(rival.acquire());
  EXPECT_GT(rival.revision(), claim_.revision());
  EXPECT_TRUE(is_eventually_lost(claim_));
  EXPECT_FALSE(rival.is_lost());
}

TEST_F(ClaimTest, IsLostWhenItsKeyIsDeleted) {
  ASSERT_TRUE(claim_.acquire());
  service_.erase(claim_.key());
  EXPECT_TRUE(is_eventually_lost(claim_));
}

TEST_F(ClaimTest, NoticesADeletionThatWasCompactedDuringAnOutage) {
  ASSERT_TRUE(claim_.acquire());
  etcd_.stop();
  service_.erase(claim_.key());
  service_.compact();
  etcd_.start(address_);
  EXPECT_TRUE(is_eventually_lost(claim_));
}

TEST_F(ClaimTest, KeepsWatchingItsKeyAfterACompaction) {
  ASSERT_TRUE(claim_.acquire());
  service_.compact();
  ASSERT_TRUE(eventually([&] { return service_.is_watched(claim_.key()); }));
  EXPECT_FALSE(claim_.is_lost());
  service_.erase(claim_.key());
  EXPECT_TRUE(is_eventually_lost(claim_));
}

TEST_F(ClaimTest, KeepsWaitingAfterACompaction) {
  service_.put("job/rival");
  const When waiting = once_watched("job/rival", [&] {
    service_.compact();
    service_.erase("job/rival");
  });
  EXPECT_TRUE(claim_.acquire());
}

TEST_F(ClaimTest, FailsIfItsLeaseEndsWhileItWaits) {
  service_.put("job/rival");
  const When waiting = once_watched("job/rival", [&] { service_.revoke(service_.last_lease()); });
  const auto acquired = claim_.acquire();
  ASSERT_FALSE(acquired);
  EXPECT_EQ(acquired.error().message, "session expired");
}

TEST_F(ClaimTest, IsLostAfterItsTtlEvenIfTheLoopDoesNotRun) {
  Claim claim(*client_, "job", "", 1s);
  ASSERT_TRUE(claim.acquire());
  std::this_thread::sleep_for(1s);
  EXPECT_TRUE(claim.is_lost());
  (void)loop_.run_for(20ms);
  EXPECT_TRUE(claim.is_lost()) << "a late renewal must not bring it back";
}

TEST_F(ClaimTest, CanBeAcquiredAgainAfterALoss) {
  Claim claim(*client_, "job", "", 3s);
  ASSERT_TRUE(claim.acquire());
  service_.revoke(service_.last_lease());
  ASSERT_TRUE(is_eventually_lost(claim));
  claim.release();
  service_.put("job/rival");
  const When waiting = once_watched("job/rival", [&] { service_.erase("job/rival"); });
  const auto again = claim.acquire();
  ASSERT_TRUE(again) << again.error().text();
  EXPECT_FALSE(claim.is_lost());
}

TEST_F(ClaimTest, DoesNotWaitForItsOwnKeyInASecondAcquire) {
  ASSERT_TRUE(claim_.acquire());
  const When stuck(
      loop_, [&] { return service_.keys().size() == 2; }, [&] { loop_.interrupt(); });
  EXPECT_TRUE(claim_.acquire());
  EXPECT_EQ(service_.keys().size(), 1u);
}

}  // namespace
}  // namespace etcd::client
