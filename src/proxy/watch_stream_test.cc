#include "proxy/watch_stream.h"

#include <algorithm>
#include <deque>

#include "proxy/testing/proxy_fixture.h"

namespace etcd::proxy {
namespace {

// The member creates each watch at `revision_`, and otherwise sends what the test says.
class WatchStreamTest : public testing::ProxyFixture {
 protected:
  struct MemberWatch {
    rpc::StreamCall call;
    client::WatchCreateRequest request = {};
    int progress_requests = 0;
  };
  using Texts = std::vector<std::string>;

  void start_watching(const rpc::Options& serving = {}) {
    etcd_.on_stream(kWatchMethod.path, [this](rpc::StreamCall call) {
      MemberWatch& watch = sources_.emplace_back(MemberWatch{call});
      call.set_events({.on_message = [this, &watch](const base::SharedBytes& bytes) {
        on_request(watch, bytes.view());
      }});
      call.read(1);
    });
    start({}, serving);
    stream_ = open_stream(kWatchMethod);
  }
  void on_request(MemberWatch& watch, std::string_view bytes) {
    client::WatchRequest request;
    ASSERT_TRUE(client::decode(bytes, request));
    watch.call.read(1);
    if (request.progress_request) ++watch.progress_requests;
    if (!request.create_request) return;
    watch.request = *request.create_request;
    client::WatchResponse created;
    created.header.revision = revision_;
    created.created = true;
    created.cancel_reason = refusal_;
    created.canceled = !refusal_.empty();
    send(watch, created);
  }
  static void send(MemberWatch& watch, const client::WatchResponse& response) {
    (void)watch.call.send(base::Rope(client::encode(response)));
  }
  static void send_event(MemberWatch& watch, std::int64_t revision, std::string value = "") {
    client::WatchResponse response;
    client::KeyValue& kv = response.events.emplace_back().kv;
    response.header.revision = kv.mod_revision = revision;
    kv.value = std::move(value);
    send(watch, response);
  }
  // Waits for a request, and answers it and those that the proxy has repeated.
  void answer_progress(MemberWatch& watch, std::int64_t revision) {
    ASSERT_TRUE(run_until([&] { return watch.progress_requests > 0; }));
    watch.progress_requests = 0;
    client::WatchResponse response;
    response.header.revision = revision;
    response.watch_id = kNoWatchId;
    send(watch, response);
  }

  void create(const std::string& key, std::int64_t id = 0) {
    client::WatchRequest request;
    request.create_request.emplace().key = key;
    request.create_request->watch_id = id;
    stream_->call->send(client::encode(request));
  }
  void request_progress() {
    stream_->call->send(
        client::encode(client::WatchRequest{.progress_request = client::WatchProgressRequest()}));
  }
  // Waits for the client's next responses, and describes each as "ID KIND@REVISION".
  Texts receive(std::size_t count) {
    EXPECT_TRUE(run_until([&] { return stream_->responses.size() >= count; }));
    Texts texts;
    for (const std::string& bytes : std::exchange(stream_->responses, {})) {
      client::WatchResponse response;
      EXPECT_TRUE(client::decode(bytes, response));
      std::string kind = response.events.empty() ? "progress" : "event";
      if (response.created) kind = "created";
      if (response.canceled) kind = "canceled";
      texts.push_back(std::to_string(response.watch_id) + " " + kind + "@" +
                      std::to_string(response.header.revision));
    }
    return texts;
  }

  std::int64_t revision_ = 7;
  std::string refusal_;
  std::deque<MemberWatch> sources_;
  std::unique_ptr<testing::RecordedStream> stream_;
};

TEST_F(WatchStreamTest, AssignsIdsLikeAMember) {
  start_watching();
  create("a", 1);
  create("b");
  create("c");
  create("d", 1);
  stream_->call->send(client::encode(client::WatchRequest{.cancel_request = {{1}}}));
  EXPECT_EQ(receive(5),
            (Texts{"1 created@7", "0 created@7", "2 created@7", "-1 canceled@7", "1 canceled@7"}));
}

TEST_F(WatchStreamTest, DeliversEventsAfterAHalfClose) {
  start_watching();
  create("a");
  stream_->call->end_input();
  ASSERT_EQ(receive(1), Texts{"0 created@7"});
  send_event(sources_.at(0), 8);
  EXPECT_EQ(receive(1), Texts{"0 event@8"});
  EXPECT_FALSE(stream_->end);
}

TEST_F(WatchStreamTest, SendsProgressAfterAllEarlierEventsAndBeforeAllLaterOnes) {
  start_watching();
  create("a");
  create("b");
  receive(2);
  MemberWatch& a = sources_.at(0);
  MemberWatch& b = sources_.at(1);
  request_progress();
  answer_progress(a, 10);
  answer_progress(b, 8);
  // The proxy asks the second source again, once it has set the target.
  ASSERT_TRUE(run_until([&] { return b.progress_requests > 0; }));
  send_event(a, 11);
  run_for(std::chrono::milliseconds(20));
  send_event(b, 9);
  answer_progress(b, 12);
  EXPECT_EQ(receive(3), (Texts{"1 event@9", "-1 progress@10", "0 event@11"}));
}

TEST_F(WatchStreamTest, ResumesAfterARestartOfTheMember) {
  start_watching();
  create("a");
  receive(1);
  send_event(sources_.at(0), revision_ = 8);
  receive(1);
  etcd_.stop();
  etcd_.start(address_);
  ASSERT_TRUE(run_until([&] { return sources_.back().request.start_revision == 9; }));
  send_event(sources_.back(), 9);
  EXPECT_EQ(receive(1), Texts{"0 event@9"});
}

TEST_F(WatchStreamTest, BreaksTheStreamIfItsTokenIsLostInARestart) {
  start_watching();
  create("a");
  receive(1);
  refusal_ = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";
  etcd_.stop();
  etcd_.start(address_);
  ASSERT_TRUE(run_until([&] { return stream_->end.has_value(); }));
  EXPECT_EQ(stream_->end->code, rpc::GrpcCode::kUnavailable);
  EXPECT_TRUE(stream_->responses.empty());
}

TEST_F(WatchStreamTest, ReportsTheLossOfTheLeaderToAClientThatRequiresOne) {
  start_watching();
  stream_ = open({.path = std::string(kWatchMethod.path),
                  .metadata = {{"hasleader", "true"}},
                  .is_stream = true});
  create("a");
  receive(1);
  EXPECT_EQ(sources_.at(0).call.info().metadata.find("hasleader"), "true");
  const rpc::GrpcStatus no_leader{rpc::GrpcCode::kUnavailable, "etcdserver: no leader"};
  sources_.at(0).call.finish(no_leader);
  ASSERT_TRUE(run_until([&] { return stream_->end.has_value(); }));
  EXPECT_EQ(stream_->end, no_leader);
}

TEST_F(WatchStreamTest, AddsAWatchOnceIfItsCreationFillsTheQueueOfTheClient) {
  rpc::Options serving;
  serving.stream_high_water_bytes = 1;
  start_watching(serving);
  create("a");
  receive(1);
  send_event(sources_.back(), 8);
  EXPECT_EQ(receive(1), Texts{"0 event@8"});
  EXPECT_EQ(sources_.size(), 1U);
}

TEST_F(WatchStreamTest, KeepsTheSourceOfASlowClientWhoseTokenHasExpired) {
  constexpr std::size_t kEvents = 20;
  start_watching();
  create("a");
  receive(1);
  refusal_ = "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token";
  stream_->call->hold_answers(true);
  for (std::size_t i = 0; i < kEvents; ++i)
    send_event(sources_.at(0), ++revision_, std::string(1'000'000, 'x'));
  run_for(std::chrono::milliseconds(300));
  EXPECT_GT(sources_.at(0).call.queued_bytes(), 0U);
  stream_->call->hold_answers(false);
  EXPECT_EQ(receive(kEvents).size(), kEvents);
  EXPECT_FALSE(stream_->end);
}

TEST_F(WatchStreamTest, RefusesMoreWatchesOnlyIfWatchesTakeAQuarterOfTheBudget) {
  const auto memory = std::make_shared<base::MemoryBudget>(base::MemoryBudget::kMinBytes);
  rpc::Options serving;
  serving.use_budget(memory);
  start_watching(serving);
  memory->observe(memory->total());
  for (int i = 0; i < 101; ++i) create("a");
  EXPECT_EQ(receive(101).back(), "100 created@7");

  memory->observe(0);
  std::string last;
  for (int batch = 0; batch < 8; ++batch) {
    for (int i = 0; i < 1000; ++i) create(std::to_string(batch * 1000 + i));
    last = receive(1000).back();
  }
  EXPECT_EQ(last, "-1 canceled@7");

  // Even the first response of a stream has a header.
  const auto crowded = std::exchange(stream_, open_stream(kWatchMethod));
  create(std::string(2000, 'k'));
  ASSERT_TRUE(run_until([&] { return !stream_->responses.empty(); }));
  EXPECT_EQ(stream_->responses.front().front(), '\n');
  EXPECT_EQ(receive(1), Texts{"-1 canceled@0"});
}

TEST_F(WatchStreamTest, DetachesASlowClientWithoutFreeMemoryAndResumesAfterItsLastEvent) {
  const auto memory = std::make_shared<base::MemoryBudget>();
  rpc::Options serving;
  serving.use_budget(memory);
  memory->set_ceiling(base::MemoryKind::kAnswers, 1'000'000);
  start_watching(serving);
  create("a");
  receive(1);
  stream_->call->hold_answers(true);
  while (!sources_.at(0).call.is_cancelled() && revision_ < 15) {
    send_event(sources_.at(0), ++revision_, std::string(1'000'000, 'x'));
    run_for(std::chrono::milliseconds(100));
  }
  EXPECT_TRUE(sources_.at(0).call.is_cancelled());
  stream_->call->hold_answers(false);
  ASSERT_TRUE(run_until([&] { return sources_.size() == 2; }));
  ASSERT_TRUE(run_until([&] { return sources_.back().request.start_revision != 0; }));
  const std::int64_t last = sources_.back().request.start_revision - 1;
  EXPECT_EQ(receive(static_cast<std::size_t>(last - 7)).back(), "0 event@" + std::to_string(last));
}

TEST_F(WatchStreamTest, DetachesASlowClientIfItsHeldSourcesDeliverTooMuch) {
  constexpr std::size_t kWatches = 16;
  start_watching();
  for (std::size_t i = 0; i < kWatches; ++i) create(std::to_string(i));
  receive(kWatches);
  stream_->call->hold_answers(true);
  for (MemberWatch& source : sources_) send_event(source, 8, std::string(3'000'000, 'x'));
  EXPECT_TRUE(run_until([&] { return sources_.at(0).call.is_cancelled(); }));
}

TEST_F(WatchStreamTest, DetachesASlowClientFromASharedSourceAndResumesWhereItWas) {
  constexpr std::int64_t kEvents = 20;
  start_watching();
  create("a");
  receive(1);
  auto slow = std::exchange(stream_, open_stream(kWatchMethod));
  create("a");
  receive(1);
  slow->call->hold_answers(true);
  for (int i = 0; i < kEvents; ++i) {
    send_event(sources_.at(0), ++revision_, std::string(1'000'000, 'x'));
    ASSERT_EQ(receive(1).size(), 1U);
  }
  stream_ = std::move(slow);
  stream_->call->hold_answers(false);
  ASSERT_TRUE(run_until([&] { return sources_.back().request.start_revision > 0; }));
  const std::int64_t resumed_at = sources_.back().request.start_revision;
  EXPECT_LT(resumed_at, revision_);
  const Texts received = receive(static_cast<std::size_t>(resumed_at - 8));
  EXPECT_EQ(received.back(), "0 event@" + std::to_string(resumed_at - 1));
}

TEST_F(WatchStreamTest, ReadsNoMoreRequestsOfAClientThatReadsNoResponses) {
  constexpr std::size_t kRequests = 200;  // Their responses amount to 10 MB.
  refusal_ = std::string(50'000, 'x');
  start_watching();
  stream_->call->hold_answers(true);
  for (std::size_t i = 0; i < kRequests; ++i) create("a");
  ASSERT_TRUE(run_until([&] { return !sources_.empty(); }));
  for (std::size_t before = 0; before != sources_.size();) {
    before = sources_.size();
    run_for(std::chrono::milliseconds(200));
  }
  EXPECT_LT(sources_.size(), kRequests);
  stream_->call->hold_answers(false);
  EXPECT_EQ(receive(kRequests).size(), kRequests);
}

TEST_F(WatchStreamTest, FeedsEqualWatchesFromOneSource) {
  constexpr std::size_t kWatches = 20;
  start_watching();
  for (std::size_t i = 0; i < kWatches; ++i) create("a");
  receive(kWatches);
  const auto is_open = [](const MemberWatch& watch) { return !watch.call.is_cancelled(); };
  ASSERT_TRUE(run_until([&] { return std::ranges::count_if(sources_, is_open) == 1; }));
  ASSERT_TRUE(is_open(sources_.at(0)));
  send_event(sources_.at(0), 8);
  EXPECT_EQ(receive(kWatches).size(), kWatches);
}

}  // namespace
}  // namespace etcd::proxy
