// The application of `./dev soak year`: one C++ client with a watch, a cache and a session, which
// must all last for the whole year. It exits with status 1 at the first wrong result.
//
// Usage: application CA_FILE USER PASSWORD ENDPOINT...
// Each line of the input is a number of rounds. A round rewrites the 1 KiB records of 100 nodes.
// After the rounds, the application prints the revision that it has reached.
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>
#include <thread>
#include <utility>

#include "client/prefix_cache.h"
#include "client/session.h"

namespace {

using namespace etcd::client;
using namespace std::chrono_literals;

constexpr int kNodes = 100;
constexpr std::size_t kRecordBytes = 1024;
constexpr std::size_t kChangingBytes = 24;  // The archive compresses the records about 35 to 1.
constexpr int kRoundsPerCompaction = 30;
constexpr int kPutsPerCommand = 20;
constexpr std::chrono::days kSessionTtl{10};
constexpr const char* kMarkerKey = "/app/state/marker";
constexpr const char* kSessionKey = "/app/state/session";

void require(bool condition, const std::string& fault) {
  if (condition) return;
  std::cerr << fault << std::endl;
  std::_Exit(1);
}

// A leap times out the calls in flight, and may cause an election. The soak counts the retries.
template <typename Start>
auto with_retries(const std::string& name, const Start& start) {
  for (;; std::this_thread::sleep_for(50ms)) {
    auto result = start().get();
    if (result) return result;
    const ErrorKind kind = result.error().kind();
    const std::string text = name + ": " + result.error().text();
    require(kind == ErrorKind::kTimeout || kind == ErrorKind::kUnavailable ||
                kind == ErrorKind::kTooManyRequests,
            text);
    std::cerr << "retrying " + text + "\n";
  }
}

class Application {
 public:
  explicit Application(SharedClient etcd)
      : etcd_(std::move(etcd)),
        session_(*with_retries("session", [&] { return Session::open(etcd_, kSessionTtl); })),
        cache_(*with_retries("cache", [&] { return PrefixCache::open(etcd_, "/app/state/"); })),
        watch_(*with_retries("watch", [&] { return etcd_.watch(kMarkerKey); })) {
    (void)with_retries("put", [&] { return etcd_.put(kSessionKey, "", session_.lease()); });
  }

  std::int64_t work(int rounds) {
    for (int round = 1; round <= rounds; ++round) {
      rewrite_records();
      if (round % kRoundsPerCompaction == 0) compact();
    }
    std::int64_t revision = 0;
    for (int i = 0; i < kPutsPerCommand; ++i) revision = put_and_watch_marker();
    (void)with_retries("cache", [&] { return cache_.wait_for_revision(revision); });
    require(cache_.get(kMarkerKey).value().value().mod_revision >= revision, "the cache is stale");
    require(!session_.is_lost() && cache_.get(kSessionKey).value(), "the session is lost");
    return revision;
  }

 private:
  void rewrite_records() {
    Txn txn;
    for (int node = 0; node < kNodes; ++node) {
      std::string record(kRecordBytes, '.');
      for (std::size_t i = 0; i < kChangingBytes; ++i) record[i] = static_cast<char>(random_());
      txn.then(op::put("/app/nodes/" + std::to_string(node), std::move(record)));
    }
    (void)with_retries("txn", [&] { return etcd_.commit(txn); });
  }

  // Compacts up to the previous call, as Kubernetes does. The next call makes up for a failure.
  void compact() {
    const std::int64_t revision = std::exchange(next_compaction_, put_and_watch_marker());
    (void)etcd_.call(CompactionRequest{.revision = revision, .physical = true}).get();
  }

  std::int64_t put_and_watch_marker() {
    const std::int64_t revision =
        with_retries("put", [&] { return etcd_.put(kMarkerKey, ""); })->header.revision;
    while (watched_.mod_revision < revision) {
      const auto response = watch_.next().get();
      require(response.has_value(), response ? "" : "watch: " + response.error().text());
      for (const Event& event : response->events) {
        require(event.kv.version == watched_.version + 1,
                "the watch has lost or repeated an event");
        watched_ = event.kv;
      }
    }
    return revision;
  }

  const SharedClient etcd_;
  const Session session_;
  const PrefixCache cache_;
  const Stream<WatchResponse> watch_;
  KeyValue watched_;
  std::int64_t next_compaction_ = 1;
  std::mt19937 random_{std::random_device()()};
};

}  // namespace

int main(int argc, char** argv) {
  require(argc > 4, "usage: application CA_FILE USER PASSWORD ENDPOINT...");
  const Options options{.endpoints = {argv + 4, argv + argc},
                        .tls = {.ca = argv[1]},
                        .user = argv[2],
                        .password = argv[3]};
  Application application(SharedClient::open(options).value());
  for (int rounds = 0; std::cin >> rounds;) std::cout << application.work(rounds) << std::endl;
}
