// The four ways to call, cancellation, and the lifetime of a client.
#include <atomic>
#include <future>
#include <memory>
#include <stop_token>
#include <thread>

#include "tests/e2e/client/fixture.h"

namespace etcd::client::testing {
namespace {

class CallTest : public WithServer {
 protected:
  // The calls of this client never get a response.
  static SharedClient connect_to_nothing(const ServerProcess& server) {
    return must(SharedClient::open(
        {.endpoints = {"unix:" + server.folder() + "/nothing"}, .request_timeout = {}}));
  }
};

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine must own its parameters.
Call<std::string> put_and_get(SharedClient etcd, std::string value) {
  const auto put = co_await etcd.put("key", value);
  if (!put) co_return tl::unexpected(put.error());
  const auto got = co_await etcd.get("key");
  if (!got) co_return tl::unexpected(got.error());
  co_return (*got)->value;
}

// It stands for the coroutine type of another library.
struct ForeignTask {
  struct promise_type {
    ForeignTask get_return_object() {
      return {std::coroutine_handle<promise_type>::from_promise(*this)};
    }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_always final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
  std::coroutine_handle<> handle;
};

ForeignTask await_then_set(const Call<PutResponse>& call, std::atomic<bool>& is_resumed) {
  (void)co_await call;
  is_resumed = true;
}

TEST_F(CallTest, DeliversTheResultInFourWays) {
  EXPECT_EQ(etcd_.put("key", "1").get()->header.revision, 2);
  EXPECT_EQ(etcd_.put("key", "2").future().get()->header.revision, 3);
  std::promise<std::int64_t> revision;
  auto future = revision.get_future();
  etcd_.put("key", "3").then([owned = std::move(revision)](const Result<PutResponse>& put) mutable {
    owned.set_value(put->header.revision);
  });
  EXPECT_EQ(future.get(), 4);
  EXPECT_EQ(must(put_and_get(etcd_, "4")), "4");
}

// The I/O thread reads a response that arrives before its caller waits, so this may take a retry.
TEST_F(CallTest, ReadsTheResponseToALoneRequestOnTheWaitingThread) {
  const SharedClient client = connect_through_relay();
  const auto watch = must(client.watch("other"));
  EXPECT_TRUE(eventually([&] {
    const auto call = client.get("key");
    const auto reader = std::make_shared<std::atomic<std::thread::id>>();
    call.state()->on_finish([reader] { *reader = std::this_thread::get_id(); });
    return !call.is_ready() && call.get() && *reader == std::this_thread::get_id();
  }));
}

TEST_F(CallTest, InterruptsThreadsThatWaitForALoneRequest) {
  for (const ErrorKind cause : {ErrorKind::kCanceled, ErrorKind::kClientClosed}) {
    const SharedClient client = connect_to_nothing(server_);
    const auto call = client.get("key");
    const std::jthread other_waiter([&] { EXPECT_TRUE(call.wait_for(kTestTimeout)); });
    const std::jthread interrupter([&] {
      std::this_thread::sleep_for(20ms);
      if (cause == ErrorKind::kClientClosed) return client.close();
      call.cancel();
    });
    EXPECT_EQ(failure_of(call.get()), cause);
  }
}

TEST_F(CallTest, DoesNotCallTheUsersExecutorOnTheCaller) {
  std::atomic<std::thread::id> executor;
  Options options{.endpoints = {"localhost:1"}};
  // The lookup is dropped, so the client never connects.
  options.run_apart = [&](const auto&) { executor = std::this_thread::get_id(); };
  const SharedClient client = must(SharedClient::open(options));
  (void)client.get("key");
  ASSERT_TRUE(eventually([&] { return executor != std::thread::id(); }));
  EXPECT_NE(executor, std::this_thread::get_id());
}

TEST_F(CallTest, HandsOutTheResultOnce) {
  const auto call = etcd_.put("key", "value");
  EXPECT_TRUE(call.get());
  EXPECT_EQ(call.get().error().text(), "etcdpp: the result of this call was already taken");
}

TEST_F(CallTest, CancelsFromAnotherThreadByTokenAndByTimeout) {
  const SharedClient client = connect_to_nothing(server_);
  const auto call = client.put("key", "value");
  const std::jthread canceler([call] { call.cancel(); });
  EXPECT_EQ(failure_of(call), ErrorKind::kCanceled);

  std::stop_source stop;
  const auto stoppable = client.get("key").cancel_on(stop.get_token());
  EXPECT_FALSE(stoppable.wait_for(5ms));
  stop.request_stop();
  EXPECT_EQ(failure_of(stoppable), ErrorKind::kCanceled);
  EXPECT_EQ(failure_of(client.get("key").cancel_on(stop.get_token())), ErrorKind::kCanceled);

  EXPECT_EQ(failure_of(client.get("key").get_for(5ms)), ErrorKind::kTimeout);
  EXPECT_EQ(failure_of(client.call(op::get("key"), {.timeout = 5ms})), ErrorKind::kTimeout);
}

TEST_F(CallTest, DoesNotSendAWriteThatWasCanceledDuringAnOutage) {
  const SharedClient client = connect_through_relay();
  relay().begin_outage();
  ASSERT_EQ(failure_of(client.get("key").get_for(50ms)), ErrorKind::kTimeout);
  client.put("key", "value").cancel();
  relay().end_outage();
  must(client.put("other", "value"));
  EXPECT_FALSE(must(client.get("key")));
}

TEST_F(CallTest, PassesACancellationThroughACoroutine) {
  const auto call = put_and_get(connect_to_nothing(server_), "value");
  call.cancel();
  EXPECT_EQ(failure_of(call), ErrorKind::kCanceled);
  EXPECT_EQ(failure_of(put_and_get(connect_to_nothing(server_), "value").get_for(1ms)),
            ErrorKind::kTimeout);
}

TEST_F(CallTest, DoesNotResumeACoroutineThatWasDestroyed) {
  std::atomic<bool> is_resumed = false;
  {
    const SharedClient client = connect_to_nothing(server_);
    const auto call = client.put("key", "value");
    await_then_set(call, is_resumed).handle.destroy();
    EXPECT_EQ(failure_of(call), ErrorKind::kCanceled);
  }
  EXPECT_FALSE(is_resumed);
}

TEST_F(CallTest, LetsACallbackWaitForACallButNotForACoroutine) {
  std::promise<std::string> value, refusal;
  auto value_future = value.get_future(), refusal_future = refusal.get_future();
  const auto stream = must(etcd_.watch("silent"));
  const auto wait_for_event = [](const Stream<WatchResponse>& events) -> Call<WatchResponse> {
    co_return co_await events.next();
  };
  const auto waiting = wait_for_event(stream);
  etcd_.put("key", "value").then([&](const Result<PutResponse>&) {
    value.set_value(must(etcd_.get("key"))->value);
    refusal.set_value(waiting.get().error().message);
  });
  EXPECT_EQ(value_future.get(), "value");
  EXPECT_EQ(refusal_future.get(),
            "etcdpp: a callback cannot wait for a coroutine: use co_await or then()");
  waiting.cancel();
  EXPECT_EQ(failure_of(waiting), ErrorKind::kCanceled);
}

// NOLINTBEGIN(performance-unnecessary-value-param): a coroutine must own its parameters.
Call<PutResponse> put_with(SharedClient etcd, [[maybe_unused]] std::shared_ptr<int> parameter,
                           std::atomic<bool>& has_put) {
  Result<PutResponse> put = co_await etcd.put("key", "value");
  has_put = true;
  co_return put;
}
// NOLINTEND(performance-unnecessary-value-param)

TEST_F(CallTest, EndsACoroutineWhoseCallIsNotUsed) {
  auto parameter = std::make_shared<int>();
  const std::weak_ptr<int> observer = parameter;
  std::atomic<bool> has_put = false;
  const auto unused = put_with(etcd_, std::move(parameter), has_put);
  ASSERT_TRUE(eventually([&] { return has_put.load(); }));
  must(etcd_.get("key"));
  EXPECT_TRUE(eventually([&] { return observer.expired(); }));
}

TEST_F(CallTest, LetsAnotherThreadWaitForACoroutine) {
  std::atomic<bool> has_put = false;
  const auto call = put_with(etcd_, nullptr, has_put);
  ASSERT_TRUE(eventually([&] { return has_put.load(); }));
  std::thread([&] { must(call); }).join();
}

TEST_F(CallTest, FailsAllCallsWhenTheClientIsClosed) {
  const SharedClient client = connect_to_nothing(server_);
  const auto put = client.put("key", "value");
  const auto list = client.list(Keys::prefix(""));
  const auto watch = client.watch("key");
  client.close();
  EXPECT_EQ(failure_of(put), ErrorKind::kClientClosed);
  EXPECT_EQ(failure_of(list), ErrorKind::kClientClosed);
  EXPECT_EQ(failure_of(watch), ErrorKind::kClientClosed);
  EXPECT_EQ(failure_of(client.get("key")), ErrorKind::kClientClosed);
}

TEST_F(CallTest, RunsTheRemainingCallbacksBeforeTheDestructorReturns) {
  int failures = 0;
  {
    const SharedClient client = connect_to_nothing(server_);
    for (int i = 0; i < 100; ++i) {
      client.put("key", "value").then([&failures](const Result<PutResponse>& put) {
        failures += failure_of(put) == ErrorKind::kClientClosed ? 1 : 0;
      });
    }
  }
  EXPECT_EQ(failures, 100);
}

TEST_F(CallTest, LetsACallbackDestroyTheClient) {
  std::optional<SharedClient> client = connect_to_nothing(server_);
  const auto first = client->put("key", "1");
  const auto second = client->put("key", "2");
  first.then([owned = std::exchange(client, {})](const auto&) mutable { owned.reset(); });
  first.cancel();
  EXPECT_EQ(failure_of(second), ErrorKind::kClientClosed);
}

TEST_F(CallTest, DoesNotRepeatAWriteWhoseResponseWasLost) {
  const SharedClient client = connect_through_relay();
  relay().drop_responses();
  const auto put = client.put("key", "value");
  const auto get = client.get("other");
  ASSERT_TRUE(eventually([&] { return count_keys("key") == 1; }));
  relay().disconnect_clients();
  EXPECT_TRUE(put.get().error().is_outcome_unknown());
  EXPECT_FALSE(must(get)) << "a read is retried";
  EXPECT_EQ(must(client.get("key"))->version, 1);
}

TEST_F(CallTest, RejectsInvalidOptions) {
  EXPECT_EQ(SharedClient::open({.endpoints = {}}).error().code, Code::kInvalidArgument);
}

}  // namespace
}  // namespace etcd::client::testing
