#include "member/detached_store.h"

#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "archive/testing/memory_store.h"

namespace etcd::member {
namespace {

// A put of the name "hangs" returns only when the test lets it.
class HangingStore : public archive::testing::MemoryStore {
 public:
  explicit HangingStore(std::shared_future<void> released) : released_(std::move(released)) {}
  Status put(const std::string& name, std::string_view content) override {
    if (name == "hangs") released_.wait();
    return MemoryStore::put(name, content);
  }

 private:
  std::shared_future<void> released_;
};

TEST(DetachedStore, TimesOutWhileACallHangsAndRecoversAfterIt) {
  std::promise<void> release;
  DetachedStore store(nullptr, std::make_unique<HangingStore>(release.get_future().share()),
                      {.object = std::chrono::milliseconds(300)});
  EXPECT_EQ(store.put("hangs", std::string("content")).error().code, Errc::kTimeout);
  EXPECT_EQ(store.list("").error().code, Errc::kTimeout);
  release.set_value();
  auto found = store.get("hangs");
  for (int i = 0; i < 1000 && !found; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    found = store.get("hangs");
  }
  EXPECT_EQ(found.value_or(""), "content");
}

TEST(DetachedStore, ReleasesItsCallerAtAStopAndCanBeDestroyed) {
  std::promise<void> release;
  {
    DetachedStore store(nullptr, std::make_unique<HangingStore>(release.get_future().share()),
                        {.object = std::chrono::hours(1)});
    auto call = std::async(std::launch::async, [&] { return store.put("hangs", "content"); });
    EXPECT_EQ(call.wait_for(std::chrono::milliseconds(50)), std::future_status::timeout);
    store.stop();
    EXPECT_EQ(call.get().error().code, Errc::kStopped);
  }
  release.set_value();
}

}  // namespace
}  // namespace etcd::member
