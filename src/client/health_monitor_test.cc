// A client of several members, which each have a loop of their own. A member hangs while its loop
// does not run: its host still accepts connections and bytes.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "client/client.h"
#include "client/lease.h"
#include "client/testing/fake_etcd.h"
#include "client/watch.h"

namespace etcd::client {
namespace {

using namespace std::chrono_literals;

struct PausableMember {
  PausableMember() {
    etcd.on_answer_stream<RangeRequest>([this](const RangeRequest&, const rpc::StreamCall& call) {
      reads.push_back(call);
      if (answers_reads) answer_last_read();
    });
    etcd.on<PutRequest>([this](const PutRequest&, const rpc::Metadata&) {
      ++writes;
      return testing::answer_with(PutResponse{});
    });
    etcd.on<LeaseGrantRequest>([this](const LeaseGrantRequest&, const rpc::Metadata&) {
      ++writes;
      return testing::answer_with(LeaseGrantResponse{});
    });
    etcd.on_stream("/grpc.health.v1.Health/Check", [this](rpc::StreamCall call) {
      ++checks;
      call.finish(health);
    });
    etcd.on_stream("/etcdserverpb.Lease/LeaseKeepAlive", [this](const rpc::StreamCall& call) {
      answer_each(call, [this](std::string_view) {
        ++renewals;
        LeaseKeepAliveResponse response;
        response.TTL = 3;
        return encode(response);
      });
    });
    etcd.on_stream("/etcdserverpb.Watch/Watch", [this](const rpc::StreamCall& call) {
      answer_each(call, [this](std::string_view bytes) {
        WatchRequest request;
        if (decode(bytes, request) && request.create_request)
          watched_from.push_back(request.create_request->start_revision);
        WatchResponse response;
        response.header.revision = 5;
        response.created = true;
        return encode(response);
      });
    });
    address = etcd.start();
  }

  static void answer_each(rpc::StreamCall call, std::function<std::string(std::string_view)> f) {
    call.set_events(
        {.on_message = [call, answer = std::move(f)](const base::SharedBytes& bytes) mutable {
          (void)call.send(base::Rope(answer(bytes.view())));
          call.read(1);
        }});
    call.read(1);
  }

  void answer_last_read() {
    (void)reads.back().send(base::Rope(encode(RangeResponse{})));
    reads.back().finish({});
  }

  EventLoop loop;
  testing::FakeEtcd etcd{loop};
  std::string address;
  bool hangs = false;
  bool answers_reads = true;
  rpc::GrpcStatus health;

  std::vector<rpc::StreamCall> reads;
  std::vector<std::int64_t> watched_from;
  int writes = 0;
  int checks = 0;
  int renewals = 0;
};

// The parameter is Options::uses_all_endpoints.
class HangingMember : public ::testing::TestWithParam<bool> {
 protected:
  using Outcome = std::shared_ptr<std::optional<bool>>;

  // Only the first member runs, so that it gets all calls until the second is resumed.
  void SetUp() override {
    Options options{.endpoints = {first_.address, second_.address}};
    options.uses_all_endpoints = GetParam();
    options.request_timeout = 20s;
    client_ = Client::open(loop_, options).value();
    second_.hangs = true;
    ASSERT_TRUE(succeeds(start(PutRequest{})));
    first_.writes = 0;
  }

  template <typename Request>
  Outcome start(const Request& request, const CallOptions& options = {}) {
    auto outcome = std::make_shared<std::optional<bool>>();
    client_->start(
        request, [outcome](const auto& response) { *outcome = response.has_value(); }, options);
    return outcome;
  }

  bool run_until(const std::function<bool()>& is_met, std::chrono::nanoseconds limit = 15s) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    while (!is_met() && std::chrono::steady_clock::now() < deadline) {
      loop_.inner().run_once(1);
      for (PausableMember* member : {&first_, &second_}) {
        if (!member->hangs) member->loop.inner().run_once(0);
      }
    }
    return is_met();
  }
  void run_for(std::chrono::nanoseconds time) {
    run_until([] { return false; }, time);
  }
  bool succeeds(const Outcome& outcome) {
    return run_until([&] { return outcome->has_value(); }) && *outcome == true;
  }
  void hang_only_first() {
    first_.hangs = true;
    second_.hangs = false;
  }

  PausableMember first_;
  PausableMember second_;
  EventLoop loop_;
  std::unique_ptr<Client> client_;
};

TEST_P(HangingMember, SendsALateReadElsewhereAndSkipsTheMember) {
  const Outcome read = start(RangeRequest{});
  hang_only_first();
  EXPECT_TRUE(succeeds(read));
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(succeeds(start(PutRequest{})));
  EXPECT_EQ(second_.writes, 4);

  first_.hangs = false;
  ASSERT_TRUE(run_until([&] { return first_.checks > 0; }));
  run_for(50ms);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(succeeds(start(PutRequest{})));
  EXPECT_EQ(first_.writes, GetParam() ? 2 : 0);
}

TEST_P(HangingMember, NeverSendsALateWriteElsewhere) {
  const Outcome put = start(PutRequest{});
  const Outcome grant = start(LeaseGrantRequest{});
  const Outcome read = start(RangeRequest{});
  hang_only_first();
  ASSERT_TRUE(succeeds(read));
  run_for(600ms);
  first_.hangs = false;
  EXPECT_TRUE(succeeds(put) && succeeds(grant));
  EXPECT_EQ(first_.writes, 2);
  EXPECT_EQ(second_.writes, 0);
}

TEST_P(HangingMember, NoticesAHangAlthoughEachCallGivesUpEarly) {
  hang_only_first();
  int successes_in_a_row = 0;
  for (int i = 0; i < 200 && successes_in_a_row < 4; ++i)
    successes_in_a_row = succeeds(start(PutRequest{}, {50ms})) ? successes_in_a_row + 1 : 0;
  EXPECT_EQ(successes_in_a_row, 4);
}

TEST_P(HangingMember, StaysWithAMemberThatIsOnlySlow) {
  first_.answers_reads = false;
  const Outcome read = start(RangeRequest{});
  second_.hangs = false;
  ASSERT_TRUE(run_until([&] { return first_.checks == 3; }));
  first_.answer_last_read();
  EXPECT_TRUE(succeeds(read));
  EXPECT_TRUE(second_.reads.empty());
}

TEST_P(HangingMember, TakesTheFirstMembersAnswerIfTheSecondIsSlower) {
  second_.answers_reads = false;
  const Outcome read = start(RangeRequest{});
  hang_only_first();
  ASSERT_TRUE(run_until([&] { return !second_.reads.empty(); }));
  first_.hangs = false;
  EXPECT_TRUE(succeeds(read));
  EXPECT_TRUE(run_until([&] { return second_.reads.back().is_cancelled(); }));
}

TEST_P(HangingMember, LeavesAMemberWithoutALeader) {
  first_.answers_reads = false;
  first_.health = {rpc::GrpcCode::kUnavailable, "etcdserver: no leader"};
  const Outcome read = start(RangeRequest{});
  second_.hangs = false;
  EXPECT_TRUE(succeeds(read));
}

TEST_P(HangingMember, FallsBackToALeaderlessMember) {
  first_.answers_reads = false;
  first_.health = {rpc::GrpcCode::kUnavailable, "etcdserver: no leader"};
  start(RangeRequest{});
  ASSERT_TRUE(run_until([&] { return first_.checks == 2; }));
  EXPECT_TRUE(succeeds(start(PutRequest{})));
}

TEST_P(HangingMember, BlamesNoMemberForTheTimeInWhichTheLoopDidNotRun) {
  first_.answers_reads = false;
  start(RangeRequest{});
  hang_only_first();
  run_for(300ms);
  std::this_thread::sleep_for(1s);
  loop_.inner().run_once(0);
  first_.hangs = false;
  run_for(300ms);
  EXPECT_TRUE(second_.reads.empty());
}

TEST_P(HangingMember, RenewsALeaseElsewhere) {
  bool is_lost = false;
  const KeepAlive keep_alive(*client_, 42, {.on_lost = [&](const Error&) { is_lost = true; }});
  ASSERT_TRUE(run_until([&] { return keep_alive.expiry().has_value(); }));
  hang_only_first();
  EXPECT_TRUE(run_until([&] { return second_.renewals == 2 || is_lost; }));
  EXPECT_FALSE(is_lost);
}

TEST_P(HangingMember, MovesAQuietWatchOnlyToAMemberThatAnswers) {
  int creations = 0;
  const Watch watch(*client_, {},
                    {.on_response = {}, .on_created = [&](const WatchResponse&) { ++creations; }});
  ASSERT_TRUE(run_until([&] { return creations == 1; }));
  second_.hangs = false;
  run_for(50ms);

  // It looks like this if the client's own network fails.
  first_.hangs = second_.hangs = true;
  run_for(5s);
  first_.hangs = false;
  run_for(300ms);
  EXPECT_EQ(first_.watched_from.size(), 1U);

  hang_only_first();
  EXPECT_TRUE(run_until([&] { return creations == 2; }));
  EXPECT_EQ(second_.watched_from, std::vector<std::int64_t>{6});
}

TEST_P(HangingMember, SendsNoCheckWhileAnswersComeInTime) {
  second_.hangs = false;
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(succeeds(start(RangeRequest{})));
  run_for(500ms);
  EXPECT_EQ(first_.checks + second_.checks, 0);
}

INSTANTIATE_TEST_SUITE_P(OneOrAllEndpoints, HangingMember, ::testing::Bool());

}  // namespace
}  // namespace etcd::client
