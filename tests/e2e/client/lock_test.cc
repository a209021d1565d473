// Sessions, locks and elections.
#include <future>
#include <string>
#include <thread>

#include "client/claim.h"
#include "client/election.h"
#include "client/threaded/runtime.h"
#include "tests/e2e/client/fixture.h"

namespace etcd::client::testing {
namespace {

class MutexTest : public WithServer {
 protected:
  bool has_contenders(std::size_t count) const {
    return eventually([&] { return count_keys("job/") == count; });
  }
  bool write_with(Compare guard) const {
    return must(etcd_.commit(Txn().when(std::move(guard)).then(op::put("data", "")))).succeeded;
  }
  bool lease_exists(std::int64_t lease) const {
    return must(etcd_.call(LeaseTimeToLiveRequest{.ID = lease})).TTL >= 0;
  }

  const Session session_ = must(Session::open(etcd_, 1h));
  const Mutex mutex_{session_, "job"};
};
using SessionTest = MutexTest;
using ElectionTest = MutexTest;

// Stops the loop of a client while it exists, as a pause of the process would.
class PausedIo {
 public:
  explicit PausedIo(const SharedClient& client) {
    client.handle()->runtime().post([resumed = resume_.get_future()] { resumed.wait(); });
  }

 private:
  std::promise<void> resume_;  // Destroying it ends the wait.
};

TEST_F(SessionTest, RenewsItsLeaseWhileACallbackBlocks) {
  const Session session = must(Session::open(etcd_, 3s));
  const auto first_expiry = session.expiry();
  std::promise<void> unblock;
  etcd_.get("key").then([unblocked = unblock.get_future()](const auto&) { unblocked.wait(); });
  EXPECT_TRUE(eventually([&] { return session.expiry() > first_expiry + 500ms; }));
  EXPECT_FALSE(session.is_lost());
}

TEST_F(SessionTest, RenewsItsLeaseElsewhereIfAConnectionHangs) {
  const SharedClient client = connect_to_relay_and_second();
  const Session session = must(Session::open(client, 4s));
  must(client.get("key"));
  relay().hold_requests();
  start_second();
  const auto later = LeaseClock::now() + 5s;
  EXPECT_TRUE(eventually([&] { return session.is_lost() || session.expiry() > later; }));
  EXPECT_FALSE(session.is_lost());
  client.close();
}

TEST_F(SessionTest, RevokesItsLeaseWhenTheLastCopyIsDestroyed) {
  std::optional<Session> session = must(Session::open(connect(), 1h));
  const std::int64_t lease = session->lease();
  const auto done = session->done();
  { const Session copy = *session; }  // NOLINT(performance-unnecessary-copy-initialization)
  EXPECT_TRUE(lease_exists(lease));
  session.reset();
  EXPECT_FALSE(lease_exists(lease));
  EXPECT_EQ(failure_of(done), std::nullopt);
}

TEST_F(SessionTest, ReportsARevocationToACallbackThatDestroysIt) {
  std::optional<Session> session = must(Session::open(connect(), 3s));
  const std::int64_t lease = session->lease();
  std::promise<std::optional<ErrorKind>> kind;
  auto reported = kind.get_future();
  session->done().then([&session, owned = std::move(kind)](const Result<void>& done) mutable {
    session.reset();
    owned.set_value(failure_of(done));
  });
  must(etcd_.call(LeaseRevokeRequest{lease}));
  EXPECT_EQ(reported.get(), ErrorKind::kSessionLost);
}

TEST_F(SessionTest, IsLostAfterAnOutageOfOneTtl) {
  const Session session = must(Session::open(connect_through_relay(), 1s).get());
  relay().begin_outage();
  EXPECT_EQ(failure_of(session.done()), ErrorKind::kSessionLost);
  EXPECT_EQ(failure_of(Mutex(session, "job").lock()), ErrorKind::kSessionLost);
}

TEST_F(SessionTest, IsLostAndRevokedAfterARestore) {
  const auto lock = must(mutex_.lock());
  // The db has the lease and the key from here on.
  const std::int64_t revision = must(etcd_.put("x", "y")).header.revision;
  must(etcd_.call(CompactionRequest{.revision = revision, .physical = true}));
  server_.restore();
  EXPECT_TRUE(eventually([&] { return session_.is_lost(); }));
  EXPECT_NE(session_.loss()->text().find("restored"), std::string::npos);
  EXPECT_TRUE(has_contenders(0));
}

TEST_F(SessionTest, RejectsATtlThatIsNotPositive) {
  EXPECT_EQ(Session::open(etcd_, 0s).get().error().code, Code::kInvalidArgument);
}

TEST_F(MutexTest, PassesTheLockOnInOrderAlsoWithinOneSession) {
  std::optional<Lock> first = must(mutex_.lock());
  const auto second = mutex_.lock();
  ASSERT_TRUE(has_contenders(2));
  const auto third = mutex_.lock();
  ASSERT_TRUE(has_contenders(3));
  EXPECT_FALSE(second.is_ready());
  const std::int64_t token = first->fencing_token();
  first.reset();
  const Lock lock = must(second);
  EXPECT_GT(lock.fencing_token(), token);
  EXPECT_FALSE(third.wait_for(20ms));
  const Compare guard = lock.guard();
  EXPECT_TRUE(write_with(guard));
  must(lock.unlock());
  EXPECT_TRUE(lock.is_lost());
  EXPECT_FALSE(write_with(guard));
  EXPECT_FALSE(must(third).is_lost());
}

TEST_F(MutexTest, LeavesNoKeyAfterAFailedAttempt) {
  const Lock lock = must(mutex_.try_lock());
  EXPECT_EQ(failure_of(mutex_.try_lock()), ErrorKind::kLocked);
  EXPECT_EQ(failure_of(mutex_.try_lock_for(0s)), ErrorKind::kLocked);
  EXPECT_EQ(count_keys("job/"), 1u);
  EXPECT_EQ(failure_of(mutex_.try_lock_for(30ms)), ErrorKind::kTimeout);
  EXPECT_TRUE(has_contenders(1));
  for (int delay = 0; delay < 1000; delay += 50)
    EXPECT_FALSE(mutex_.lock().get_for(std::chrono::microseconds(delay)));
  must(lock.unlock());
  EXPECT_FALSE(must(mutex_.try_lock_for(std::chrono::nanoseconds::max())).is_lost());
}

TEST_F(MutexTest, ReleasesALockThatNobodyTakes) {
  std::optional<Lock> first = must(mutex_.lock());
  (void)mutex_.lock();
  ASSERT_TRUE(has_contenders(2));
  first.reset();
  EXPECT_TRUE(has_contenders(0));
}

TEST_F(MutexTest, KeepsWaitingIfOnlyItsPredecessorGivesUp) {
  const Lock owner = must(mutex_.lock());
  const auto second = mutex_.lock();
  ASSERT_TRUE(has_contenders(2));
  const auto third = mutex_.lock();
  ASSERT_TRUE(has_contenders(3));
  second.cancel();
  ASSERT_TRUE(has_contenders(2));
  EXPECT_FALSE(third.wait_for(50ms));
}

TEST_F(MutexTest, ReportsTheDeletionOfAnOwnersOrAWaitersKey) {
  const Lock lock = must(mutex_.lock());
  const auto waiting = mutex_.lock();
  ASSERT_TRUE(has_contenders(2));
  must(etcd_.del(Keys::prefix("job/")));
  EXPECT_EQ(failure_of(lock.done()), ErrorKind::kLockLost);
  EXPECT_EQ(failure_of(lock.unlock()), ErrorKind::kLockLost);
  EXPECT_EQ(failure_of(waiting), ErrorKind::kLockLost);
  EXPECT_FALSE(session_.is_lost());
}

TEST_F(MutexTest, NoticesDeletionsThatWereCompactedDuringAnOutage) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  const Lock lock = must(remote.lock());
  const auto waiting = remote.lock();
  ASSERT_TRUE(has_contenders(2));
  relay().begin_outage();
  must(etcd_.del(lock.key()));
  compact();
  relay().end_outage();
  EXPECT_EQ(failure_of(lock.done()), ErrorKind::kLockLost);
  EXPECT_FALSE(must(waiting).is_lost());
}

TEST_F(MutexTest, IsLostAtTheFirstCheckAfterAPause) {
  const SharedClient client = connect();
  const Lock lock = must(Mutex(must(Session::open(client, 2s)), "job").lock().get());
  const Compare guard = lock.guard();
  const PausedIo paused(client);
  const Lock successor = must(mutex_.lock());
  EXPECT_TRUE(lock.is_lost());
  EXPECT_FALSE(write_with(guard));
  EXPECT_FALSE(write_with(lock.guard()));
}

TEST_F(MutexTest, FailsTheGuardOfALostLockWhoseKeyStillExists) {
  const SharedClient client = connect();
  const Lock lock = must(Mutex(must(Session::open(client, 1h)), "job").lock().get());
  client.close();
  EXPECT_EQ(count_keys("job/"), 1u);
  EXPECT_FALSE(write_with(lock.guard()));
}

TEST_F(MutexTest, FailsWhenItsSessionEnds) {
  const Lock lock = must(mutex_.lock());
  const auto waiting = mutex_.lock();
  ASSERT_TRUE(has_contenders(2));
  const auto closed = session_.close();
  EXPECT_TRUE(lock.is_lost());
  must(closed);
  EXPECT_EQ(failure_of(waiting), ErrorKind::kSessionLost);
  EXPECT_EQ(count_keys("job/"), 0u);

  const Session revoked = must(Session::open(etcd_, 1h));
  must(etcd_.call(LeaseRevokeRequest{revoked.lease()}));
  EXPECT_EQ(failure_of(Mutex(revoked, "job").lock()), ErrorKind::kSessionLost);
  EXPECT_TRUE(revoked.is_lost());
}

TEST_F(MutexTest, StartsOverIfTheResponseToItsKeyIsLost) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  relay().drop_responses();
  const auto call = remote.lock();
  ASSERT_TRUE(has_contenders(1));
  relay().disconnect_clients();
  const Lock lock = must(call);
  EXPECT_EQ(count_keys("job/"), 1u);
}

TEST_F(MutexTest, DeletesAKeyThatIsCreatedLongAfterItsRequestFailed) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  relay().hold_requests();
  const auto call = remote.lock();
  ASSERT_TRUE(eventually([&] { return relay().holds("job/"); }));
  relay().disconnect_clients();
  must(must(call).unlock().get());
  const auto events = must(etcd_.watch(Keys::prefix("job/")));
  relay().deliver_held_requests();
  EXPECT_EQ(must(events.next()).events.at(0).type, EventType::kPut);
  EXPECT_TRUE(has_contenders(0));
}

TEST_F(MutexTest, LooksForAllLateKeysWithOneReadAndSparesThoseInUse) {
  const SharedClient client = connect_through_relay();
  const Mutex remote(must(Session::open(client, 1h).get()), "job");
  std::string stem = must(remote.lock().get()).key();
  stem.resize(stem.rfind('-') + 1);
  constexpr std::size_t kLateKeys = 4;
  relay().hold_requests();
  for (std::size_t held = 1; held <= kLateKeys; ++held) {
    const auto call = remote.lock();
    ASSERT_TRUE(eventually([&] { return relay().count_held(stem) == held; }));
    call.cancel();
  }
  relay().disconnect_clients();
  must(client.get("reconnected"));
  must(client.put("after the deletions", ""));
  relay().hold_requests();
  ASSERT_TRUE(eventually([&] { return relay().count_held(stem) > kLateKeys; }));
  std::this_thread::sleep_for(300ms);
  EXPECT_EQ(relay().count_held(stem), kLateKeys + 1);

  relay().disconnect_clients();
  const Lock lock = must(remote.lock());
  const auto puts = must(etcd_.watch(Keys::prefix("job/"), {.filter = WatchFilter::kPutsOnly}));
  relay().deliver_held_requests();
  for (std::size_t seen = 0; seen < kLateKeys;) seen += must(puts.next()).events.size();
  EXPECT_TRUE(has_contenders(1));
  EXPECT_TRUE(write_with(lock.guard()));
}

TEST_F(MutexTest, DeletesItsKeyLaterIfTheUnlockIsRefused) {
  const Lock lock = must(mutex_.lock());
  must(etcd_.call(AuthUserAddRequest{"root", "secret", {}}));
  must(etcd_.call(AuthUserGrantRoleRequest{.user = "root", .role = "root"}));
  must(etcd_.call(AuthEnableRequest{}));
  EXPECT_EQ(failure_of(lock.unlock()), ErrorKind::kAuthFailed);
  must(connect({.user = "root", .password = "secret"}).call(AuthDisableRequest{}).get());
  EXPECT_TRUE(has_contenders(0));
  EXPECT_FALSE(session_.is_lost());
}

TEST_F(MutexTest, NoticesTheDeletionOfItsKeyWhileItsWatchHangs) {
  const SharedClient client = connect_to_relay_and_second();
  const Lock lock = must(Mutex(must(Session::open(client, 4s)), "job").lock());
  must(client.get("key"));
  relay().drop_responses();
  start_second();
  must(etcd_.del(lock.key()));
  EXPECT_EQ(failure_of(lock.done()), ErrorKind::kLockLost);
  EXPECT_FALSE(lock.session().is_lost());
  client.close();
}

TEST_F(MutexTest, StartsOverElsewhereIfItsMemberHangsAfterCreatingTheKey) {
  const SharedClient client = connect_to_relay_and_second();
  const Mutex mutex(must(Session::open(client, 1h)), "job");
  relay().drop_responses();
  const Call<Lock> locked = mutex.lock();
  ASSERT_TRUE(eventually([&] { return count_keys("job/") == 1; }));
  start_second();
  ASSERT_TRUE(locked.wait_for(10s));
  const Lock lock = must(locked);
  EXPECT_EQ(count_keys("job/"), 1U);
}

TEST_F(MutexTest, UnlocksElsewhereIfItsMemberHangs) {
  const SharedClient client = connect_to_relay_and_second();
  const Lock lock = must(Mutex(must(Session::open(client, 1h)), "job").lock());
  relay().drop_responses();
  const Call<void> unlocked = lock.unlock();
  ASSERT_TRUE(eventually([&] { return count_keys("job/") == 0; }));
  start_second();
  ASSERT_TRUE(unlocked.wait_for(10s));
  // The second deletion finds no key, which is not a loss of the lock.
  EXPECT_EQ(failure_of(unlocked), std::nullopt);
}

TEST_F(MutexTest, KeepsTheLockWhenItChecksItsKey) {
  const Lock lock = must(Mutex(must(Session::open(etcd_, 3s)), "job").lock());
  EXPECT_FALSE(lock.done().wait_for(3500ms));
}

TEST_F(MutexTest, ReportsALossThatOnlyTheUnlockReveals) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  const Lock lock = must(remote.lock());
  ASSERT_TRUE(must(lock.session().client().get(lock.key())));
  relay().hold_requests();
  const auto unlocked = lock.unlock();
  ASSERT_TRUE(eventually([&] { return relay().holds(lock.key()); }));
  ASSERT_EQ(must(etcd_.del(lock.key())), 1);
  relay().deliver_held_requests();
  EXPECT_EQ(failure_of(unlocked), ErrorKind::kLockLost);
  lock.session().client().close();
}

TEST_F(MutexTest, ReportsNoLossIfTheResponseToAnUnlockWasLost) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  const Lock lock = must(remote.lock());
  relay().drop_responses();
  const auto unlocked = lock.unlock();
  ASSERT_TRUE(has_contenders(0));
  relay().disconnect_clients();
  EXPECT_EQ(failure_of(unlocked), std::nullopt);
}

TEST_F(MutexTest, UnlocksAfterAnOutage) {
  const Mutex remote(must(Session::open(connect_through_relay(), 1h).get()), "job");
  const Lock lock = must(remote.lock());
  relay().begin_outage();
  EXPECT_EQ(failure_of(lock.unlock().get_for(20ms)), ErrorKind::kTimeout);
  relay().end_outage();
  EXPECT_TRUE(has_contenders(0));
}

TEST_F(MutexTest, WaitsForAClaim) {
  EventLoop loop;
  const auto client = must(Client::open(loop, {.endpoints = {"unix:" + server_.socket()}}));
  Claim claim(*client, "job", "", 1h);
  must(claim.acquire());
  EXPECT_EQ(failure_of(mutex_.try_lock()), ErrorKind::kLocked);
  const auto waiting = mutex_.lock();
  claim.release();
  EXPECT_FALSE(must(waiting).is_lost());
}

TEST_F(ElectionTest, ShowsEachLeaderAndValueToAnObserver) {
  const Election election(etcd_, "job");
  const auto leaders = election.observe();
  const auto next_value = [&] { return must(leaders.next()).value_or(KeyValue{}).value; };
  EXPECT_EQ(next_value(), "");
  const Leadership first = must(election.campaign(session_, "a"));
  const auto campaign = election.campaign(session_, "c");
  ASSERT_TRUE(has_contenders(2));
  must(first.proclaim("b"));
  EXPECT_EQ(must(election.leader())->value, "b");
  must(first.resign());
  EXPECT_EQ(failure_of(first.proclaim("too late")), ErrorKind::kLockLost);
  const Leadership second = must(campaign);
  const auto last = election.campaign(session_, "never");
  ASSERT_TRUE(has_contenders(2));
  must(session_.close());
  for (const char* value : {"a", "b", "c", ""}) EXPECT_EQ(next_value(), value);
  EXPECT_FALSE(must(election.leader()));
}

TEST_F(ElectionTest, ObservesThroughACompaction) {
  const Election election(etcd_, "job");
  const Leadership first = must(election.campaign(session_, "a"));
  const auto leaders = Election(connect_through_relay(), "job").observe();
  EXPECT_EQ(must(leaders.next())->value, "a");
  relay().begin_outage();
  must(first.resign());
  const Leadership second = must(election.campaign(session_, "b"));
  compact();
  relay().end_outage();
  EXPECT_EQ(must(leaders.next())->value, "b");
}

}  // namespace
}  // namespace etcd::client::testing
