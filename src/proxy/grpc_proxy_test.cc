#include "proxy/grpc_proxy.h"

#include <chrono>
#include <deque>
#include <optional>
#include <vector>

#include "proxy/testing/proxy_fixture.h"

namespace etcd::proxy {
namespace {

using namespace client;
using client::testing::answer_with;
using client::testing::refuse;

class GrpcProxyTest : public proxy::testing::ProxyFixture {
 protected:
  // The cluster's next answers have these revisions.
  void answer_reads_at(std::deque<std::int64_t> revisions) {
    etcd_.on<RangeRequest>(
        [this, revisions](const RangeRequest& request, const rpc::Metadata&) mutable {
          asked_.push_back(request);
          RangeResponse response;
          response.header.revision = revisions.front();
          revisions.pop_front();
          response.kvs.emplace_back().key = request.key;
          return answer_with(response);
        });
  }
  std::int64_t revision_read(const std::string& key) {
    RangeRequest request;
    request.key = key;
    request.serializable = true;
    const auto answer = client_->call(request);
    EXPECT_TRUE(answer) << answer.error().text();
    return answer ? answer->header.revision : -1;
  }
  // The member renews lease 1, denies lease 2, and never answers for any other.
  void serve_renewals() {
    etcd_.on_stream(kKeepAliveMethod.path, [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes& bytes) mutable {
        LeaseKeepAliveRequest request;
        ASSERT_TRUE(decode(bytes.view(), request));
        ++renewals_;
        if (request.ID == 2) call.finish({rpc::GrpcCode::kPermissionDenied, "denied"});
        if (request.ID != 1) return;
        (void)call.send(base::Rope(encode(LeaseKeepAliveResponse{{}, 1, 60})));
        call.finish({});
      }});
      call.read(1);
    });
  }
  int http_status_of(const std::string& path) {
    int status = 0;
    const rpc::HttpClientCall call(
        loop_.inner(), {*rpc::numeric_address(proxy_address_)}, {.target = path, .host = "proxy"},
        {},
        {.on_head = [&](int code, const rpc::Metadata&) { status = code; },
         .on_body = [](const std::string&) {},
         .on_end = [](const Status&) {}});
    EXPECT_TRUE(run_until([&] { return status != 0; }));
    return status;
  }

  std::vector<RangeRequest> asked_;
  int renewals_ = 0;
};

TEST_F(GrpcProxyTest, AnswersARepeatedReadFromTheCache) {
  answer_reads_at({7});
  start();
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(asked_.size(), 1u);
}

TEST_F(GrpcProxyTest, InvalidatesAKeyThatAClientWrites) {
  answer_reads_at({7, 8});
  etcd_.on<PutRequest>([](const PutRequest& put, const rpc::Metadata&) {
    return put.key == "a" && put.value == "1" ? answer_with(PutResponse())
                                              : refuse(rpc::GrpcCode::kInternal, "other");
  });
  start();
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_TRUE(client_->put("a", "1"));
  EXPECT_EQ(revision_read("a"), 8);
}

TEST_F(GrpcProxyTest, ReadsAHugeKeyWithoutTheCacheAndInOrder) {
  answer_reads_at({9, 7, 9});
  start({.kv = {.orders_reads = true}});
  EXPECT_EQ(revision_read(std::string(100'000, 'k')), 9);
  EXPECT_FALSE(asked_.at(0).serializable);
  EXPECT_EQ(revision_read("a"), 9);
}

TEST_F(GrpcProxyTest, RefusesAMalformedRenewalAfterTheEarlierOnes) {
  serve_renewals();
  start();
  const auto stream = open_stream(kKeepAliveMethod);
  stream->call->send(encode(LeaseKeepAliveRequest{1}));
  stream->call->send("\x08");
  ASSERT_TRUE(run_until([&] { return stream->end.has_value(); }));
  EXPECT_EQ(stream->responses.size(), 1U);
  EXPECT_EQ(stream->end->code, rpc::GrpcCode::kInternal);
}

TEST_F(GrpcProxyTest, CachesNoResponseThatIsOlderThanAWrite) {
  answer_reads_at({7, 8, 9});
  etcd_.on<PutRequest>([](const PutRequest&, const rpc::Metadata&) {
    PutResponse response;
    response.header.revision = 8;
    return answer_with(response);
  });
  start();
  EXPECT_TRUE(client_->put("a", "1"));
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(revision_read("a"), 8);
  EXPECT_EQ(revision_read("a"), 8);
}

TEST_F(GrpcProxyTest, CachesNothingAfterAWriteWithAnUnknownOutcome) {
  answer_reads_at({7, 8});
  etcd_.on<PutRequest>([](const PutRequest&, const rpc::Metadata&) {
    return refuse(rpc::GrpcCode::kUnavailable, "etcdserver: request timed out");
  });
  start();
  EXPECT_FALSE(client_->put("a", "1"));
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(revision_read("a"), 8);
}

TEST_F(GrpcProxyTest, CancelsReadsAndRenewalsWhoseClientsHaveLeft) {
  std::vector<rpc::StreamCall> calls;
  for (const Method& method : {RangeRequest::kMethod, kKeepAliveMethod})
    etcd_.on_stream(method.path, [&](rpc::StreamCall call) { calls.push_back(std::move(call)); });
  start();
  auto read = open({.path = std::string(RangeRequest::kMethod.path)});
  auto renewal = open_stream(kKeepAliveMethod);
  renewal->call->send(encode(LeaseKeepAliveRequest{1}));
  ASSERT_TRUE(run_until([&] { return calls.size() == 2; }));
  read.reset();
  renewal.reset();
  EXPECT_TRUE(run_until([&] { return calls[0].is_cancelled() && calls[1].is_cancelled(); }));
}

TEST_F(GrpcProxyTest, LimitsTheDownloadsOfAConnectionButNotItsEndlessStreams) {
  const std::string range = "/etcdserverpb.KV/RangeStream";
  const std::string snapshot = "/etcdserverpb.Maintenance/Snapshot";
  const std::string observe = "/v3electionpb.Election/Observe";
  std::vector<rpc::StreamCall> calls;
  for (const std::string& path : {range, snapshot, observe})
    etcd_.on_stream(path, [&](rpc::StreamCall call) { calls.push_back(std::move(call)); });
  rpc::Options serving;
  serving.max_queued_small_bytes = serving.stream_high_water_bytes / 2;  // One download runs.
  start({}, serving);
  std::vector<std::unique_ptr<proxy::testing::RecordedStream>> streams;
  for (const std::string& path : {range, range, snapshot, observe, observe})
    streams.push_back(open({.path = path}));
  ASSERT_TRUE(run_until([&] { return calls.size() >= 3; }));
  run_for(std::chrono::milliseconds(50));
  ASSERT_EQ(calls.size(), 3U);
  calls[0].finish({});
  EXPECT_TRUE(run_until([&] { return calls.size() == 4; }));
}

TEST_F(GrpcProxyTest, InvalidatesTheKeysOfARevokedLease) {
  answer_reads_at({7, 8});
  etcd_.on<LeaseRevokeRequest>([](const LeaseRevokeRequest& request, const rpc::Metadata&) {
    EXPECT_EQ(request.ID, 42);
    return answer_with(LeaseRevokeResponse());
  });
  start();
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_TRUE(client_->call(LeaseRevokeRequest{42}));
  EXPECT_EQ(revision_read("a"), 8);
}

TEST_F(GrpcProxyTest, ClearsTheCacheAfterACompactionOrTheStartOfAuthentication) {
  answer_reads_at({7, 8, 9});
  etcd_.on<CompactionRequest>([](const CompactionRequest&, const rpc::Metadata&) {
    return answer_with(CompactionResponse());
  });
  etcd_.on<AuthEnableRequest>([](const AuthEnableRequest&, const rpc::Metadata&) {
    return answer_with(AuthEnableResponse());
  });
  start();
  RangeRequest read;
  read.key = "a";
  read.revision = 4;
  read.serializable = true;
  EXPECT_EQ(client_->call(read).value().header.revision, 7);
  EXPECT_TRUE(client_->call(CompactionRequest()));
  EXPECT_EQ(client_->call(read).value().header.revision, 8);
  EXPECT_TRUE(client_->call(AuthEnableRequest()));
  EXPECT_EQ(client_->call(read).value().header.revision, 9);
}

TEST_F(GrpcProxyTest, RetriesAnOutdatedReadAsLinearizable) {
  answer_reads_at({7, 5, 8});
  start({.kv = {.orders_reads = true}});
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(revision_read("b"), 8);
  ASSERT_EQ(asked_.size(), 3u);
  EXPECT_TRUE(asked_[1].serializable);
  EXPECT_FALSE(asked_[2].serializable);
}

TEST_F(GrpcProxyTest, SkipsCachedResponsesThatAreOutdated) {
  answer_reads_at({7, 8, 8});
  start({.kv = {.orders_reads = true}});
  EXPECT_EQ(revision_read("a"), 7);
  EXPECT_EQ(revision_read("b"), 8);
  EXPECT_EQ(revision_read("a"), 8);
}

TEST_F(GrpcProxyTest, ForwardsStreamedRangesWithinItsNamespace) {
  std::string asked_key;
  etcd_.on_answer_stream<RangeStreamRequest>(
      [&](const RangeStreamRequest& request, rpc::StreamCall call) {
        asked_key = request.key;
        for (const char* key : {"app/a", "app/b"}) {
          RangeStreamResponse part;
          part.range_response.kvs.emplace_back().key = key;
          (void)call.send(base::Rope(encode(part)));
        }
        call.finish({});
      });
  start({.key_prefix = "app/"});
  RangeStreamRequest request;
  request.key = "a";
  request.range_end = "c";
  std::vector<std::string> keys;
  const auto done = client_->read<RangeStreamRequest>(request, [&](RangeStreamResponse&& part) {
    keys.push_back(part.range_response.kvs.at(0).key);
    return true;
  });
  EXPECT_TRUE(done);
  EXPECT_EQ(asked_key, "app/a");
  EXPECT_EQ(keys, (std::vector<std::string>{"a", "b"}));
}

TEST_F(GrpcProxyTest, ForwardsTheTokenOfEachCall) {
  std::vector<std::string> tokens;
  etcd_.on<RangeRequest>([&](const RangeRequest&, const rpc::Metadata& metadata) {
    tokens.emplace_back(metadata.find("token").value_or("none"));
    return answer_with(RangeResponse());
  });
  start();
  RangeRequest read;
  read.serializable = true;
  for (const char* field : {"token", "other-field", "authorization"}) {
    const auto call = open({.path = std::string(RangeRequest::kMethod.path),
                            .metadata = {{field, field}},
                            .message = encode(read)});
    ASSERT_TRUE(run_until([&] { return call->end.has_value(); }));
  }
  EXPECT_EQ(tokens, (std::vector<std::string>{"token", "none", "authorization"}));
}

TEST_F(GrpcProxyTest, RejectsARequestAboveItsLimit) {
  cluster_.max_request_bytes = 100;
  start();
  const auto put = client_->put("a", std::string(100, 'x'));
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().message, "trying to send message larger than max (105 vs. 100)");
}

TEST_F(GrpcProxyTest, IsHealthyIfTheMemberAsksForALogin) {
  rpc::GrpcStatus error{rpc::GrpcCode::kInvalidArgument, "etcdserver: user name is empty"};
  etcd_.on<RangeRequest>(
      [&](const RangeRequest&, const rpc::Metadata&) { return refuse(error.code, error.message); });
  etcd_.on_stream(kWatchMethod.path, [](rpc::StreamCall call) {
    WatchResponse refusal;
    refusal.created = refusal.canceled = true;
    (void)call.send(base::Rope(encode(refusal)));
    call.finish({});
  });
  start();
  EXPECT_EQ(http_status_of("/health"), 200);
  EXPECT_EQ(http_status_of("/proxy/health"), 200);
  error = {rpc::GrpcCode::kUnavailable, "etcdserver: request timed out"};
  EXPECT_EQ(http_status_of("/health"), 503);
  EXPECT_EQ(http_status_of("/proxy/health"), 503);
}

TEST_F(GrpcProxyTest, ReadsNoMoreRenewalsThanTheClusterAnswers) {
  serve_renewals();
  start();
  const auto stream = open_stream(kKeepAliveMethod);
  for (int lease = 10; lease < 1500; ++lease)
    stream->call->send(encode(LeaseKeepAliveRequest{lease}));
  EXPECT_TRUE(run_until([&] { return renewals_ == 1000; }));
  run_for(std::chrono::milliseconds(200));
  EXPECT_EQ(renewals_, 1000);
}

TEST_F(GrpcProxyTest, AnswersAllRenewalsOfAHalfClosedStreamDespiteTheErrorOfAnother) {
  serve_renewals();
  start();
  const auto denied = open_stream(kKeepAliveMethod);
  const auto renewed = open_stream(kKeepAliveMethod);
  denied->call->send(encode(LeaseKeepAliveRequest{2}));
  for (int i = 0; i < 10; ++i) renewed->call->send(encode(LeaseKeepAliveRequest{1}));
  renewed->call->end_input();
  ASSERT_TRUE(run_until([&] { return denied->end && renewed->end; }));
  EXPECT_EQ(denied->end->code, rpc::GrpcCode::kPermissionDenied);
  EXPECT_TRUE(renewed->end->ok());
  EXPECT_EQ(renewed->responses.size(), 10U);
}

TEST_F(GrpcProxyTest, RegistersOnceIfTheEndpointsChangeBeforeItTriesAgain) {
  int grants = 0;
  etcd_.on<LeaseGrantRequest>([&](const LeaseGrantRequest&, const rpc::Metadata&) {
    LeaseGrantResponse granted;
    granted.ID = 10 + ++grants;
    return grants == 1 ? refuse(rpc::GrpcCode::kInternal, "not now") : answer_with(granted);
  });
  etcd_.on<PutRequest>(
      [](const PutRequest&, const rpc::Metadata&) { return answer_with(PutResponse()); });
  serve_renewals();
  etcd_.on<MemberListRequest>([&](const MemberListRequest&, const rpc::Metadata&) {
    MemberListResponse members;
    members.members.emplace_back().clientURLs = {"http://" + address_, "http://127.0.0.1:1"};
    return answer_with(members);
  });
  start({.membership = {.advertised_url = "proxy:1", .prefix = "proxies", .ttl_s = 60},
         .sync_interval = std::chrono::milliseconds(10)});
  ASSERT_TRUE(run_until([&] { return grants == 2; }));
  run_for(std::chrono::milliseconds(1500));
  EXPECT_EQ(grants, 2);
}

TEST_F(GrpcProxyTest, RegistersAgainAfterItsLeaseHasExpired) {
  etcd_.on<LeaseGrantRequest>([](const LeaseGrantRequest&, const rpc::Metadata&) {
    return answer_with(LeaseGrantResponse());
  });
  std::vector<std::string> keys;
  etcd_.on<PutRequest>([&](const PutRequest& put, const rpc::Metadata&) {
    keys.push_back(put.key);
    return answer_with(PutResponse());
  });
  etcd_.on_stream(kKeepAliveMethod.path, [](rpc::StreamCall call) {
    (void)call.send(base::Rope(encode(LeaseKeepAliveResponse())));
    call.finish({});
  });
  start({.key_prefix = "app/",
         .membership = {.advertised_url = "proxy:1", .prefix = "proxies", .ttl_s = 60}});
  ASSERT_TRUE(run_until([&] { return keys.size() == 2; }));
  EXPECT_EQ(keys[1], "app/proxies/proxy:1");
}

}  // namespace
}  // namespace etcd::proxy
