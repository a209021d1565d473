#include "proxy/members.h"

#include <array>

#include "proxy/testing/proxy_fixture.h"
#include "proxy/testing/slow_link.h"

namespace etcd::proxy {
namespace {

// Two fake members answer reads, writes and probes with their number as the revision.
class MembersTest : public testing::ProxyFixture {
 protected:
  struct Behavior {
    bool is_frozen = false;
    rpc::GrpcStatus error;
    int writes = 0;
    int answers = 0;
  };

  // The proxy begins with the first member, which is the only one that is ready at first.
  void start_both() {
    serve(etcd_, 0);
    serve(other_etcd_, 1);
    behavior_[1].error = no_leader_;
    cluster_.endpoints = {other_etcd_.start()};
    probes_ = {.interval = std::chrono::milliseconds(10),
               .avoid_after = std::chrono::milliseconds(200),
               .disconnect_after = std::chrono::milliseconds(400)};
    start();
    ASSERT_TRUE(run_until([&] { return members_->current()->is_ready(); }));
    behavior_[1].error = {};
    ASSERT_EQ(answering_member(*read()), 0);
  }
  void serve(client::testing::FakeEtcd& etcd, std::size_t number) {
    for (const std::string_view path :
         {client::RangeRequest::kMethod.path, client::PutRequest::kMethod.path,
          client::LeaseGrantRequest::kMethod.path,
          std::string_view("/grpc.health.v1.Health/Check")}) {
      etcd.on_stream(path, [this, number, path](rpc::StreamCall call) {
        Behavior& behavior = behavior_.at(number);
        if (path.ends_with("Put")) ++behavior.writes;
        if (behavior.is_frozen) return unanswered_.push_back(std::move(call));
        ++behavior.answers;
        client::PutResponse response;
        response.header.revision = static_cast<std::int64_t>(number);
        if (behavior.error.ok()) (void)call.send(base::Rope(client::encode(response)));
        call.finish(behavior.error);
      });
    }
  }
  std::unique_ptr<testing::RecordedStream> read() {
    return open({.path = std::string(client::RangeRequest::kMethod.path)});
  }
  std::unique_ptr<testing::RecordedStream> write() {
    return open({.path = std::string(client::PutRequest::kMethod.path)});
  }
  // Returns -1 if the call fails.
  std::int64_t answering_member(const testing::RecordedStream& call) {
    EXPECT_TRUE(run_until([&] { return call.end.has_value(); }));
    client::PutResponse response;
    if (call.responses.empty() || !client::decode(call.responses[0], response)) return -1;
    return response.header.revision;
  }

  const rpc::GrpcStatus no_leader_{rpc::GrpcCode::kUnavailable, "etcdserver: no leader"};
  std::array<Behavior, 2> behavior_;
  std::vector<rpc::StreamCall> unanswered_;
};

TEST_F(MembersTest, MovesReadsAwayFromAFrozenMemberAndNeverRepeatsAWrite) {
  start_both();
  behavior_[0].is_frozen = true;
  const auto in_doubt = write();
  EXPECT_EQ(answering_member(*read()), 1);
  EXPECT_EQ(answering_member(*write()), 1);
  EXPECT_EQ(answering_member(*in_doubt), -1);
  EXPECT_EQ(in_doubt->end.value().code, rpc::GrpcCode::kUnavailable);
  EXPECT_EQ(behavior_[0].writes, 1);
  EXPECT_EQ(behavior_[1].writes, 1);
}

// A second grant would leave a lease behind, or fail because its id is taken.
TEST_F(MembersTest, NeverRepeatsALeaseGrant) {
  start_both();
  behavior_[0].is_frozen = true;
  const auto in_doubt = open({.path = std::string(client::LeaseGrantRequest::kMethod.path)});
  EXPECT_EQ(answering_member(*in_doubt), -1);
  EXPECT_EQ(in_doubt->end.value().code, rpc::GrpcCode::kUnavailable);
}

TEST_F(MembersTest, KeepsWaitingIfAllMembersAreFrozen) {
  start_both();
  behavior_[0].is_frozen = behavior_[1].is_frozen = true;
  const auto waiting = write();
  run_for(std::chrono::milliseconds(600));
  EXPECT_FALSE(waiting->end);
}

TEST_F(MembersTest, LeavesAMemberThatIsDownAndStaysWithTheNextOne) {
  start_both();
  etcd_.stop();
  EXPECT_EQ(answering_member(*read()), 1);
  etcd_.start(address_);
  run_for(std::chrono::milliseconds(200));
  EXPECT_EQ(answering_member(*write()), 1);
}

TEST_F(MembersTest, LeavesAMemberWithoutALeader) {
  start_both();
  behavior_[0].error = no_leader_;
  ASSERT_TRUE(run_until([&] { return members_->current()->endpoint().address != address_; }));
  EXPECT_EQ(answering_member(*write()), 1);
}

TEST_F(MembersTest, StaysWithAMemberThatRecoversJustAfterAnother) {
  start_both();
  const auto answers_once_more = [&](const Behavior& member) {
    return run_until([&member, before = member.answers] { return member.answers > before; });
  };
  behavior_[1].error = no_leader_;
  ASSERT_TRUE(answers_once_more(behavior_[1]) && answers_once_more(behavior_[1]));
  behavior_[0].error = no_leader_;
  ASSERT_TRUE(run_until([&] { return !members_->current()->is_ready(); }));
  behavior_[1].error = {};
  ASSERT_TRUE(answers_once_more(behavior_[1]));
  behavior_[0].error = {};
  ASSERT_TRUE(answers_once_more(behavior_[1]) && answers_once_more(behavior_[1]));
  EXPECT_EQ(answering_member(*write()), 0);
}

// A member does this when the stream's user has lost a permission.
TEST_F(MembersTest, StaysWithAMemberThatStopsOneStream) {
  const std::string observe = "/v3electionpb.Election/Observe";
  etcd_.on_stream(observe, [](rpc::StreamCall call) {
    (void)call.send(base::Rope(client::encode(client::PutResponse())));
    call.finish({rpc::GrpcCode::kUnavailable, std::string(client::kServerStopped)});
  });
  start_both();
  run_for(std::chrono::milliseconds(100));  // The other member is found ready.
  const auto stream = open({.path = observe});
  ASSERT_TRUE(run_until([&] { return stream->end.has_value(); }));
  EXPECT_EQ(stream->end.value().message, client::kServerStopped);
  EXPECT_EQ(answering_member(*write()), 0);
}

TEST_F(MembersTest, StaysWithItsFirstMemberIfAnotherAnswersSooner) {
  serve(etcd_, 0);
  serve(other_etcd_, 1);
  behavior_[0].is_frozen = true;
  cluster_.endpoints = {other_etcd_.start()};
  probes_ = {.interval = std::chrono::milliseconds(10), .avoid_after = std::chrono::minutes(1)};
  start();
  run_for(std::chrono::milliseconds(100));
  EXPECT_EQ(members_->current()->endpoint().address, address_);
}

TEST_F(MembersTest, RetriesAWriteThatALearnerRejectsBeforeTheFirstProbe) {
  serve(etcd_, 0);
  serve(other_etcd_, 1);
  behavior_[0].error = {rpc::GrpcCode::kFailedPrecondition, std::string(client::kNotForLearner)};
  cluster_.endpoints = {other_etcd_.start()};
  start();
  EXPECT_EQ(answering_member(*write()), 1);
}

TEST_F(MembersTest, RetriesAWriteThatAMemberSendsAway) {
  start_both();
  behavior_[0].error = {rpc::GrpcCode::kUnavailable, "etcdserver: this member has no leader"};
  EXPECT_EQ(answering_member(*write()), 1);
}

TEST_F(MembersTest, PassesOnAnErrorThatAllMembersGive) {
  start_both();
  behavior_[0].error = behavior_[1].error = no_leader_;
  const auto call = read();
  EXPECT_EQ(answering_member(*call), -1);
  EXPECT_EQ(call->end, no_leader_);
}

TEST_F(MembersTest, DropsAWriteThatIsCanceledWhileTheClusterIsDown) {
  serve(etcd_, 0);
  start();
  ASSERT_EQ(answering_member(*read()), 0);
  etcd_.stop();
  ASSERT_TRUE(run_until([&] { return members_->current()->connection() == nullptr; }));
  auto canceled = write();
  run_for(std::chrono::milliseconds(20));
  canceled.reset();
  run_for(std::chrono::milliseconds(20));
  const auto waiting = write();
  etcd_.start(address_);
  EXPECT_EQ(answering_member(*waiting), 0);
  EXPECT_EQ(behavior_[0].writes, 1);
}

// A member closes a connection after 1,000 rapid resets.
TEST_F(MembersTest, KeepsTheSharedConnectionIfManyCallsAreCanceledQuickly) {
  serve(etcd_, 0);
  start();
  behavior_[0].is_frozen = true;
  const auto waiting = write();
  ASSERT_TRUE(run_until([&] { return behavior_[0].writes == 1; }));
  for (int i = 0; i < 1500; ++i) {
    const UpstreamCall canceled(*members_, {.method = client::PutRequest::kMethod}, {});
    loop_.inner().run_once(0);
  }
  ASSERT_TRUE(run_until([&] { return unanswered_.back().is_cancelled(); }));
  EXPECT_FALSE(unanswered_.front().is_cancelled());
  EXPECT_FALSE(waiting->end);
}

TEST_F(MembersTest, StaysWithAMemberWhileALargeMessageCrossesASlowLink) {
  constexpr std::string_view kEcho = "/etcdserverpb.Maintenance/Status";
  other_etcd_.on_stream(kEcho, [](rpc::StreamCall call) {
    call.set_events({.on_message = [call](base::SharedBytes request) mutable {
      (void)call.send(rope_of(std::move(request)));
      call.finish({});
    }});
    call.read(1);
  });
  const testing::SlowLink link(loop_.inner(), other_etcd_.start());
  probes_ = {.interval = std::chrono::milliseconds(10),
             .avoid_after = std::chrono::milliseconds(400)};
  start();
  members_->use_endpoints({link.address()});
  members_->use_endpoints({link.address(), address_});
  ASSERT_TRUE(run_until([&] { return members_->current()->is_ready(); }));
  const auto call = open({.path = std::string(kEcho), .message = std::string(1'900'000, 'x')});
  ASSERT_TRUE(run_until([&] { return call->end.has_value(); }));
  EXPECT_EQ(call->responses.size(), 1U);
  EXPECT_EQ(members_->current()->endpoint().address, link.address());
}

TEST_F(MembersTest, LeavesAnEndpointThatIsRemoved) {
  start_both();
  EXPECT_FALSE(members_->use_endpoints({cluster_.endpoints[1], "http://" + address_}));
  EXPECT_TRUE(members_->use_endpoints({cluster_.endpoints[1]}));
  EXPECT_EQ(answering_member(*write()), 1);
}

}  // namespace
}  // namespace etcd::proxy
