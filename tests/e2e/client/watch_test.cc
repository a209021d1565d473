// Watches, and the cache that follows one.
#include <atomic>
#include <future>
#include <string>
#include <thread>

#include "client/prefix_cache.h"
#include "tests/e2e/client/fixture.h"

namespace etcd::client::testing {
namespace {

using StreamTest = WithServer;
using PrefixCacheTest = WithServer;

// Returns "+key" for a put and "-key" for a deletion.
std::string read_events(const Stream<WatchResponse>& stream, std::size_t count) {
  std::string text;
  for (std::size_t seen = 0; seen < count;) {
    for (const Event& event : must(stream.next()).events) {
      text += (event.type == EventType::kPut ? "+" : "-") + event.kv.key;
      ++seen;
    }
  }
  return text;
}

std::string text_of(const Changes& changes) {
  std::string text;
  for (const auto& [key, kv] : changes.keys) text += key + "=" + (kv ? kv->value : "gone") + " ";
  return text;
}

TEST_F(StreamTest, FiltersEvents) {
  const auto all = must(etcd_.watch(Keys::prefix("")));
  const auto puts = must(etcd_.watch(Keys::prefix(""), {.filter = WatchFilter::kPutsOnly}));
  const auto deletes = must(etcd_.watch(Keys::prefix(""), {.filter = WatchFilter::kDeletesOnly}));
  for (const char* key : {"a", "b"}) {
    must(etcd_.put(key, ""));
    must(etcd_.del(key));
  }
  EXPECT_EQ(read_events(all, 4), "+a-a+b-b");
  EXPECT_EQ(read_events(puts, 2), "+a+b");
  EXPECT_EQ(read_events(deletes, 2), "-a-b");
}

TEST_F(StreamTest, KeepsTheItemOfACallThatWasCanceledOrDropped) {
  const auto stream = must(etcd_.watch("key"));
  EXPECT_EQ(failure_of(stream.next().get_for(1ms)), ErrorKind::kTimeout);
  const auto canceled = stream.next();
  EXPECT_TRUE(canceled.cancel());
  (void)stream.next();
  must(etcd_.put("key", ""));
  EXPECT_EQ(read_events(stream, 1), "+key");
}

TEST_F(StreamTest, SaysThatACancellationCameAfterTheItem) {
  const auto stream = must(etcd_.watch("key"));
  const auto next = stream.next();
  must(etcd_.put("key", ""));
  ASSERT_TRUE(next.wait_for(kTestTimeout));
  EXPECT_FALSE(next.cancel());
  EXPECT_EQ(must(next).events.size(), 1u);
}

TEST_F(StreamTest, ContinuesAfterAnOutageAndEndsAfterACompaction) {
  const auto stream = must(connect_through_relay().watch(Keys::range("a", "c")).get());
  relay().begin_outage();
  must(etcd_.put("a", ""));
  relay().end_outage();
  EXPECT_EQ(read_events(stream, 1), "+a");
  relay().begin_outage();
  must(etcd_.put("b", ""));
  compact();
  relay().end_outage();
  EXPECT_EQ(failure_of(stream.next()), ErrorKind::kCompacted);
}

// After the client is closed, the stream still delivers what it has in memory.
TEST_F(StreamTest, LeavesTheChangesForASlowReaderOnTheServer) {
  const SharedClient client = connect();
  const auto stream = must(client.watch("key"));
  constexpr std::size_t kChanges = 40;
  for (std::size_t i = 0; i < kChanges; ++i) must(etcd_.put("key", std::string(1'000'000, 'x')));
  std::size_t queued = 0;
  client.close();
  for (auto next = stream.next().get(); next; next = stream.next().get())
    queued += next->events.size();
  EXPECT_LT(queued, kChanges / 2);
}

TEST_F(StreamTest, ResumesWhenASlowReaderCatchesUp) {
  const auto stream = must(etcd_.watch("k"));
  for (int i = 0; i < 16; ++i) must(etcd_.put("k", std::string(1'000'000, 'x')));
  EXPECT_EQ(read_events(stream, 16).size(), 32u);
}

TEST_F(StreamTest, LetsItsCallbackDestroyItAndTheClient) {
  std::optional<Stream<WatchResponse>> stream = must(connect().watch("key"));
  std::atomic<int> calls = 0;
  for (int i = 0; i < 3; ++i) must(etcd_.put("key", ""));
  stream->for_each([&](const Result<WatchResponse>&) {
    stream.reset();
    ++calls;
  });
  ASSERT_TRUE(eventually([&] { return calls > 0; }));
  must(etcd_.put("key", ""));
  EXPECT_EQ(calls, 1);
}

TEST_F(StreamTest, WaitsForARunningCallbackWhenItIsClosed) {
  const auto stream = must(etcd_.watch("key"));
  std::atomic<bool> has_begun = false;
  bool has_ended = false;
  stream.for_each([&](const Result<WatchResponse>&) {
    has_begun = true;
    std::this_thread::sleep_for(50ms);
    has_ended = true;
  });
  must(etcd_.put("key", ""));
  ASSERT_TRUE(eventually([&] { return has_begun.load(); }));
  stream.close();
  EXPECT_TRUE(has_ended);
  EXPECT_EQ(failure_of(stream.next()), ErrorKind::kCanceled);
}

TEST_F(PrefixCacheTest, ReachesARevisionInsideOrOutsideItsPrefix) {
  must(etcd_.put("app/a", "1"));
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  EXPECT_EQ(must(cache.get("app/a"))->value, "1");
  EXPECT_EQ(cache.get("other").error().code, Code::kInvalidArgument);
  must(cache.wait_for_revision(must(etcd_.put("app/a", "2")).header.revision));
  EXPECT_EQ(must(cache.get("app/a"))->value, "2");
  must(etcd_.del("app/a"));
  must(cache.wait_for_revision(must(etcd_.put("other", "")).header.revision));
  EXPECT_FALSE(must(cache.get("app/a")));
}

TEST_F(PrefixCacheTest, ReportsTheDifferenceAfterACompaction) {
  for (const char* key : {"app/changed", "app/deleted", "app/same"}) must(etcd_.put(key, "1"));
  const PrefixCache cache = must(PrefixCache::open(connect_through_relay(), "app/").get());
  const auto changes = cache.changes();
  EXPECT_EQ(text_of(must(changes.next())), "app/changed=1 app/deleted=1 app/same=1 ");
  relay().begin_outage();
  must(etcd_.put("app/changed", "2"));
  must(etcd_.put("app/new", "2"));
  must(etcd_.del("app/deleted"));
  compact();
  EXPECT_EQ(must(cache.list()).kvs.size(), 3u);
  relay().end_outage();
  EXPECT_EQ(text_of(must(changes.next())), "app/changed=2 app/deleted=gone app/new=2 ");
  must(etcd_.put("app/same", "3"));
  EXPECT_EQ(text_of(must(changes.next())), "app/same=3 ");
  EXPECT_EQ(must(cache.list()).kvs, must(etcd_.list(Keys::prefix("app/"))).kvs);
}

TEST_F(PrefixCacheTest, ForgetsKeysThatASlowReaderHasNeverSeen) {
  for (const char* key : {"app/again", "app/early"}) must(etcd_.put(key, "1"));
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  const auto changes = cache.changes();
  const auto catch_up = [&] {
    must(cache.wait_for_revision(must(etcd_.put("other", "")).header.revision));
  };
  const auto come_and_go = [&](const std::string& key) {
    must(etcd_.put(key, "2"));
    catch_up();
    must(etcd_.del(key));
    catch_up();
  };
  come_and_go("app/early");
  EXPECT_EQ(text_of(must(changes.next())), "app/again=1 ");
  come_and_go("app/first");
  come_and_go("app/again");
  come_and_go("app/again");
  come_and_go("app/last");
  EXPECT_EQ(text_of(must(changes.next())), "app/again=gone ");
}

TEST_F(PrefixCacheTest, LeavesAConnectionThatHangs) {
  const SharedClient client = connect_through_relay({.keepalive_timeout = 1s});
  const PrefixCache cache = must(PrefixCache::open(client, "app/").get());
  must(cache.wait_for_revision(must(etcd_.put("app/a", "1")).header.revision));
  relay().drop_responses();
  must(etcd_.put("app/a", "2"));
  EXPECT_TRUE(eventually([&] { return must(cache.get("app/a"))->value == "2"; }));
}

TEST_F(PrefixCacheTest, ListsAgainIfTheClusterIsAtAnOlderRevision) {
  for (int i = 0; i < 10; ++i) must(etcd_.put("app/old", "1"));
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  server_.reset();
  must(etcd_.get("ready"));
  must(etcd_.put("app/new", "1"));
  EXPECT_TRUE(eventually([&] { return must(cache.get("app/new")).has_value(); }));
  EXPECT_FALSE(must(cache.get("app/old")));
}

TEST_F(PrefixCacheTest, ListsAgainIfARestoredClusterHasPassedItsRevision) {
  const PrefixCache cache = must(PrefixCache::open(connect_through_relay(), "app/").get());
  must(cache.wait_for_revision(must(etcd_.put("app/old", "1")).header.revision));
  relay().begin_outage();
  server_.reset();
  must(etcd_.get("ready"));
  for (const char* key : {"app/new", "other", "other"}) must(etcd_.put(key, "1"));
  relay().end_outage();
  EXPECT_TRUE(eventually([&] { return must(cache.get("app/new")).has_value(); }));
  EXPECT_FALSE(must(cache.get("app/old")));
}

TEST_F(PrefixCacheTest, ListsAgainIfTheClusterIsRestoredBeforeItsFirstWatch) {
  must(etcd_.put("app/old", "1"));
  const SharedClient client = connect_through_relay();
  relay().hold_requests();
  const auto opening = PrefixCache::open(client, "app/");
  ASSERT_TRUE(eventually([&] { return relay().holds("app/"); }));
  relay().deliver_held_requests();  // The list gets through, but the watch is held.
  const PrefixCache cache = must(opening);
  relay().begin_outage();
  server_.reset();
  must(etcd_.get("ready"));
  for (const char* key : {"app/new", "other", "other"}) must(etcd_.put(key, "1"));
  relay().end_outage();
  EXPECT_TRUE(eventually([&] { return must(cache.get("app/new")).has_value(); }));
  EXPECT_FALSE(must(cache.get("app/old")));
}

TEST_F(PrefixCacheTest, ShowsAnOwnWriteWhoseRevisionItHadPassedBeforeARestore) {
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  for (int i = 0; i < 10; ++i)
    must(cache.wait_for_revision(must(etcd_.put("app/a", "old")).header.revision));
  server_.reset();
  must(etcd_.get("ready"));
  must(cache.wait_for_revision(must(etcd_.put("app/a", "new")).header.revision));
  EXPECT_EQ(must(cache.get("app/a"))->value, "new");
}

TEST_F(PrefixCacheTest, ReachesARevisionAfterAnotherEndpointHasReconnected) {
  relay().begin_outage();
  const SharedClient client = must(SharedClient::open(
      {.endpoints = {"unix:" + server_.socket(), "unix:" + server_.folder() + "/relay"},
       .request_timeout = kTestTimeout}));
  const PrefixCache cache = must(PrefixCache::open(client, "app/"));
  relay().end_outage();
  const auto until = std::chrono::steady_clock::now() + 500ms;
  while (std::chrono::steady_clock::now() < until)
    EXPECT_TRUE(cache.wait_for_revision(must(client.list("any")).revision).get());
}

TEST_F(PrefixCacheTest, MergesChangesForASlowReader) {
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  const auto changes = cache.changes();
  EXPECT_EQ(text_of(must(changes.next())), "");
  for (const char* value : {"1", "2"}) must(etcd_.put("app/a", value));
  const std::int64_t revision = must(etcd_.put("app/b", "3")).header.revision;
  must(cache.wait_for_revision(revision));
  const Changes merged = must(changes.next());
  EXPECT_EQ(text_of(merged), "app/a=2 app/b=3 ");
  EXPECT_EQ(merged.revision, revision);
}

TEST_F(PrefixCacheTest, FailsOnceItCannotFollowAnymore) {
  const PrefixCache cache = must(PrefixCache::open(etcd_, "app/"));
  const auto waiting = cache.wait_for_revision(99);
  etcd_.close();
  EXPECT_EQ(failure_of(cache.get("app/a")), ErrorKind::kClientClosed);
  EXPECT_EQ(failure_of(waiting), ErrorKind::kClientClosed);
  EXPECT_EQ(failure_of(cache.changes().next()), ErrorKind::kClientClosed);
}

}  // namespace
}  // namespace etcd::client::testing
