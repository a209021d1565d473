// Sixteen threads share one client. `./dev client threads` runs this under ThreadSanitizer.
#include <atomic>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "client/election.h"
#include "client/prefix_cache.h"
#include "tests/e2e/client/fixture.h"

namespace etcd::client::testing {
namespace {

using ThreadsTest = WithServer;

constexpr int kThreads = 16;

void on_all_threads(const std::function<void(int)>& work) {
  std::vector<std::jthread> threads;
  for (int i = 0; i < kThreads; ++i) threads.emplace_back(work, i);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine must own its parameters.
Call<PutResponse> put_in_coroutine(SharedClient etcd, std::string key) {
  co_return co_await etcd.put(key, "");
}

TEST_F(ThreadsTest, ExecutesAndDeliversEachWriteOnce) {
  constexpr int kRounds = 25, kWrites = kThreads * kRounds * 4;
  const PrefixCache cache = must(PrefixCache::open(etcd_, "key/"));
  const auto stream = must(etcd_.watch(Keys::prefix("key/")));
  std::atomic<int> events = 0, callbacks = 0;
  stream.for_each([&](const Result<WatchResponse>& response) {
    for (const Event& event : response->events) EXPECT_EQ(event.kv.mod_revision, 2 + events++);
  });
  on_all_threads([&](int thread) {
    const std::string key = "key/" + std::to_string(thread);
    for (int round = 0; round < kRounds; ++round) {
      etcd_.put(key, "").then([&](const Result<PutResponse>& put) { callbacks += put ? 1 : 0; });
      auto future = etcd_.put(key, "").future();
      must(put_in_coroutine(etcd_, key));
      must(future.get());
      const std::int64_t revision = must(etcd_.put(key, "")).header.revision;
      must(cache.wait_for_revision(revision));
      EXPECT_GE(must(cache.get(key))->mod_revision, revision);
    }
  });
  EXPECT_TRUE(eventually([&] { return events == kWrites && callbacks == kWrites / 4; }));
  EXPECT_EQ(must(etcd_.list("any")).revision, 1 + kWrites);
}

// The pauses let the loop move between the callers and the I/O thread, with a watch and a session.
TEST_F(ThreadsTest, GivesEachBlockingCallerItsOwnResponse) {
  const Session session = must(Session::open(etcd_));
  const PrefixCache cache = must(PrefixCache::open(etcd_, "key/"));
  on_all_threads([&](int thread) {
    const std::string key = "key/" + std::to_string(thread);
    for (int round = 0; round < 40; ++round) {
      const std::string value = key + "=" + std::to_string(round);
      const auto put = must(etcd_.put(key, value, session.lease()).get());
      EXPECT_EQ(must(etcd_.get(key).get())->value, value);
      must(cache.wait_for_revision(put.header.revision));
      EXPECT_EQ(must(cache.get(key))->value, value);
      std::this_thread::sleep_for(round * thread * 100us);
    }
  });
}

TEST_F(ThreadsTest, ExcludesThreadsThatShareOneMutex) {
  constexpr int kRounds = 3;
  const Mutex mutex(must(Session::open(etcd_)), "lock");
  must(etcd_.put("count", "0"));
  on_all_threads([&](int) {
    for (int round = 0; round < kRounds; ++round) {
      (void)mutex.try_lock_for(1ms).get();
      const Lock lock = must(mutex.lock());
      must(etcd_.put("count", std::to_string(std::stoi(must(etcd_.get("count"))->value) + 1)));
    }
  });
  EXPECT_EQ(must(etcd_.get("count"))->value, std::to_string(kThreads * kRounds));
}

// Starts an operation of each kind, and cancels, drops or waits for it at some point.
void start_and_abandon(const SharedClient& etcd, std::chrono::microseconds delay) {
  (void)etcd.get("key").get();
  std::stop_source stop;
  const auto put = etcd.put("key", "").cancel_on(stop.get_token());
  (void)Session::open(etcd);
  if (auto watch = etcd.watch("key").get_for(delay * 20)) watch->for_each([](const auto&) {});
  if (auto cache = PrefixCache::open(etcd, "k").get_for(delay * 20))
    (void)cache->changes().next().get();
  if (auto session = Session::open(etcd).get_for(delay * 20)) {
    const Election election(etcd, "election");
    const auto leaders = election.observe();
    (void)Mutex(*session, "lock").lock();
    (void)election.campaign(*session, "me").get_for(delay);
    (void)leaders.next().get_for(delay);
  }
  stop.request_stop();
  EXPECT_TRUE(put.wait_for(kTestTimeout));
}

TEST_F(ThreadsTest, LeavesNoKeysAfterCancellationsAtAnyTime) {
  on_all_threads([&](int thread) {
    for (int round = 0; round < 10; ++round)
      start_and_abandon(etcd_, std::chrono::microseconds(thread * round * 50));
  });
  EXPECT_TRUE(eventually([&] { return count_keys("lock/") + count_keys("election/") == 0; }));
}

TEST_F(ThreadsTest, FinishesEveryCallIfTheClientIsClosedAtAnyTime) {
  for (int round = 0; round < 10; ++round) {
    const SharedClient client = connect();
    on_all_threads([&](int thread) {
      if (thread % 8 != 0) return start_and_abandon(client, 1ms);
      std::this_thread::sleep_for(round * 3ms);
      client.close();
    });
    EXPECT_EQ(failure_of(client.get("key")), ErrorKind::kClientClosed);
  }
}

}  // namespace
}  // namespace etcd::client::testing
