#include "client/client.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>
#include <thread>
#include <vector>

#include "client/lease.h"
#include "client/testing/fake_etcd.h"
#include "client/watch.h"

namespace etcd::client {
namespace {

using rpc::GrpcCode;
using testing::answer_with;
using testing::FakeEtcd;
using testing::refuse;
using testing::UnaryAnswer;

WatchCreateRequest watch_of(std::string key) {
  WatchCreateRequest request;
  request.key = std::move(key);
  return request;
}

class ClientTest : public ::testing::Test {
 protected:
  std::unique_ptr<Client> open(std::vector<std::string> endpoints, Options options = {}) {
    options.endpoints = std::move(endpoints);
    auto client = Client::open(loop_, options);
    EXPECT_TRUE(client) << client.error().text();
    return std::move(*client);
  }

  template <typename Condition>
  bool run_until(Condition is_met) {
    const auto limit = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    while (!is_met() && std::chrono::steady_clock::now() < limit)
      (void)loop_.run_for(std::chrono::milliseconds(5));
    return is_met();
  }

  EventLoop loop_;
  FakeEtcd etcd_{loop_};
};

TEST_F(ClientTest, SendsARequestAndReturnsItsResponse) {
  etcd_.on<PutRequest>([](const PutRequest& request, const rpc::Metadata& metadata) {
    EXPECT_EQ(request.key + "=" + request.value, "a=b");
    EXPECT_EQ(metadata.find("client-api-version"), "3.7");
    PutResponse response;
    response.header.revision = 7;
    return answer_with(response);
  });
  const auto client = open({etcd_.start()});
  const auto response = client->put("a", "b");
  ASSERT_TRUE(response) << response.error().text();
  EXPECT_EQ(response->header.revision, 7);
}

TEST_F(ClientTest, RetriesReadsButNotWritesWhileAServerIsUnavailable) {
  int reads = 0, writes = 0;
  etcd_.on<RangeRequest>([&](const RangeRequest&, const rpc::Metadata&) {
    return ++reads < 4 ? refuse(GrpcCode::kUnavailable, "etcdserver: no leader")
                       : answer_with(RangeResponse{});
  });
  etcd_.on<PutRequest>([&](const PutRequest&, const rpc::Metadata&) {
    ++writes;
    return refuse(GrpcCode::kUnavailable, "etcdserver: no leader");
  });
  const auto client = open({etcd_.start()});
  EXPECT_TRUE(client->get("a"));
  EXPECT_EQ(reads, 4);
  const auto put = client->put("a", "b");
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().text(), "etcdserver: no leader");
  EXPECT_EQ(writes, 1);
}

TEST_F(ClientTest, SendsAWriteOnANewConnectionIfTheIdleOneWasClosed) {
  int writes = 0;
  etcd_.on<PutRequest>([&](const PutRequest&, const rpc::Metadata&) {
    ++writes;
    return answer_with(PutResponse{});
  });
  const std::string address = etcd_.start();
  const auto client = open({address});
  ASSERT_TRUE(client->put("a", "1"));
  etcd_.stop();
  etcd_.start(address);
  EXPECT_TRUE(client->put("a", "2"));

  // Here an unread response precedes the end of the connection.
  client->start(PutRequest(), [](const Result<PutResponse>&) {});
  const int before = writes;
  loop_.run_until([&] { return writes > before; });
  etcd_.stop();
  etcd_.start(address);
  EXPECT_TRUE(client->put("a", "4"));
  EXPECT_EQ(writes, 4);
}

TEST_F(ClientTest, DoesNotRetryAWriteWhoseConnectionClosesAfterItWasSent) {
  int writes = 0;
  std::string address;
  etcd_.on_answer_stream<PutRequest>([&](const PutRequest&, const rpc::StreamCall& call) {
    ++writes;
    loop_.post([&, call] {
      etcd_.stop();
      etcd_.start(address);
    });
  });
  address = etcd_.start();
  const auto put = open({address})->put("a", "1");
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().code, Code::kUnavailable);
  EXPECT_EQ(writes, 1);
}

TEST_F(ClientTest, AcceptsTheLongestDurations) {
  constexpr auto kForever = std::chrono::nanoseconds::max();
  etcd_.on<PutRequest>(
      [](const PutRequest&, const rpc::Metadata&) { return answer_with(PutResponse{}); });
  etcd_.on<AuthenticateRequest>([](const AuthenticateRequest&, const rpc::Metadata&) {
    return answer_with(AuthenticateResponse{});
  });
  Options options{.user = "alice", .password = "secret"};
  options.request_timeout = options.keepalive_time = options.keepalive_timeout = kForever;
  const auto client = open({etcd_.start()}, options);
  EXPECT_TRUE(client->log_in(kForever));
  EXPECT_TRUE(client->put("a", "b"));

  rpc::Timer later([&] { loop_.interrupt(); });
  loop_.inner().timers().start(later, loop_.inner().clock().monotonic_ns() + rpc::kSecond / 20);
  EXPECT_FALSE(loop_.run_for(kForever));
}

TEST_F(ClientTest, UsesAnEndpointThatResponds) {
  etcd_.on<RangeRequest>(
      [](const RangeRequest&, const rpc::Metadata&) { return answer_with(RangeResponse{}); });
  const std::string here = etcd_.start();
  for (const bool uses_all : {true, false}) {
    Options options;
    options.uses_all_endpoints = uses_all;
    const auto client = open({"127.0.0.1:1", here, "127.0.0.1:2"}, options);
    for (int i = 0; i < 5; ++i) EXPECT_TRUE(client->get("a"));
  }
}

TEST_F(ClientTest, SwitchesFromALearnerToAnotherEndpoint) {
  FakeEtcd learner(loop_);
  learner.on<PutRequest>([](const PutRequest&, const rpc::Metadata&) {
    return refuse(GrpcCode::kUnavailable, "etcdserver: rpc not supported for learner");
  });
  etcd_.on<PutRequest>(
      [](const PutRequest&, const rpc::Metadata&) { return answer_with(PutResponse{}); });
  Options options;
  options.uses_all_endpoints = false;
  EXPECT_TRUE(open({learner.start(), etcd_.start()}, options)->put("a", "b"));
}

TEST_F(ClientTest, RepeatsAWriteThatAMemberHasSentAway) {
  FakeEtcd troubled(loop_);
  troubled.on<PutRequest>([](const PutRequest&, const rpc::Metadata& metadata) {
    EXPECT_EQ(metadata.find("etcdpp-retries"), "unsent");
    return refuse(GrpcCode::kUnavailable, "etcdserver: this member has no leader");
  });
  etcd_.on<PutRequest>(
      [](const PutRequest&, const rpc::Metadata&) { return answer_with(PutResponse{}); });
  Options options;
  options.uses_all_endpoints = false;
  EXPECT_TRUE(open({troubled.start(), etcd_.start()}, options)->put("a", "b"));
}

TEST_F(ClientTest, SaysWhyNoServerCanBeReached) {
  Options options;
  options.patience = {};
  const auto get = open({"127.0.0.1:1"}, options)->get("a");
  ASSERT_FALSE(get);
  EXPECT_EQ(get.error().code, Code::kDeadlineExceeded);
  EXPECT_EQ(get.error().text(),
            "context deadline exceeded (127.0.0.1:1: connect: connection refused)");
}

TEST_F(ClientTest, RejectsAnInvalidPortAtOnce) {
  const auto get = open({"127.0.0.1:70000"})->get("a");
  ASSERT_FALSE(get);
  EXPECT_EQ(get.error().text(),
            "context deadline exceeded (127.0.0.1:70000: dial tcp: address 70000: invalid port)");
}

TEST_F(ClientTest, WaitsForAServerThatStarts) {
  const std::string address = etcd_.start();
  etcd_.stop();
  const auto client = open({address});
  FakeEtcd later(loop_);
  later.on<RangeRequest>(
      [](const RangeRequest&, const rpc::Metadata&) { return answer_with(RangeResponse{}); });
  std::optional<bool> outcome;
  client->start(RangeRequest{},
                [&](const Result<RangeResponse>& response) { outcome = response.has_value(); });
  (void)loop_.run_for(std::chrono::milliseconds(100));
  EXPECT_FALSE(outcome);
  later.start(address);
  EXPECT_TRUE(run_until([&] { return outcome.has_value(); }));
  EXPECT_EQ(outcome, true);
}

TEST_F(ClientTest, LooksUpNamesOnAnotherThreadIfThereIsOne) {
  etcd_.on<RangeRequest>(
      [](const RangeRequest&, const rpc::Metadata&) { return answer_with(RangeResponse{}); });
  const std::string address = etcd_.start();
  std::vector<std::function<void()>> jobs;
  Options options;
  options.run_apart = [&](std::function<void()> job) { jobs.push_back(std::move(job)); };
  const auto client = open({"localhost" + address.substr(address.rfind(':'))}, options);
  std::optional<bool> outcome;
  client->start(RangeRequest{},
                [&](const Result<RangeResponse>& response) { outcome = response.has_value(); });
  (void)loop_.run_for(std::chrono::milliseconds(20));
  EXPECT_FALSE(outcome);
  ASSERT_EQ(jobs.size(), 1u);
  std::thread(jobs[0]).join();
  EXPECT_TRUE(run_until([&] { return outcome.has_value(); }));
  EXPECT_EQ(outcome, true);
}

TEST_F(ClientTest, EndsARequestAtItsTimeout) {
  etcd_.on<RangeRequest>([](const RangeRequest&, const rpc::Metadata&) {
    return refuse(GrpcCode::kUnavailable, "etcdserver: no leader");
  });
  Options options;
  options.request_timeout = std::chrono::milliseconds(60);
  const auto get = open({etcd_.start()}, options)->get("a");
  ASSERT_FALSE(get);
  EXPECT_EQ(get.error().text(), "context deadline exceeded (etcdserver: no leader)");
}

TEST_F(ClientTest, RejectsATooLargeRequestBeforeSendingIt) {
  Options options;
  options.max_request_bytes = 10;
  const auto put = open({etcd_.start()}, options)->put("key", "12345678901");
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().text(),
            "rpc error: code = ResourceExhausted desc = trying to send message larger than max (18 "
            "vs. 10)");
}

TEST_F(ClientTest, NamesTheCodeOfAnErrorWithoutAMessage) {
  EXPECT_EQ(Error{Code::kCanceled}.text(), "rpc error: code = Canceled desc = ");
  EXPECT_EQ(Error{Code::kDeadlineExceeded}.text(), "rpc error: code = DeadlineExceeded desc = ");
}

TEST_F(ClientTest, LogsInAndRenewsAStaleToken) {
  int logins = 0;
  etcd_.on<AuthenticateRequest>([&](const AuthenticateRequest& request, const rpc::Metadata&) {
    if (request.password != "secret") {
      return refuse(GrpcCode::kInvalidArgument,
                    "etcdserver: authentication failed, invalid user ID or password");
    }
    AuthenticateResponse response;
    response.token = "token" + std::to_string(++logins);
    return answer_with(response);
  });
  std::string good_token = "token1";
  etcd_.on<PutRequest>([&](const PutRequest&, const rpc::Metadata& metadata) {
    if (metadata.find("token") != good_token)
      return refuse(GrpcCode::kUnauthenticated, "etcdserver: invalid auth token");
    return answer_with(PutResponse{});
  });
  Options options;
  options.user = "alice";
  options.password = "secret";
  const std::string address = etcd_.start();
  const auto client = open({address}, options);
  EXPECT_TRUE(client->put("a", "b"));
  good_token = "token2";
  EXPECT_TRUE(client->put("a", "b"));
  EXPECT_EQ(logins, 2);
  options.password = "wrong";
  const auto refused = open({address}, options)->put("a", "b");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().text(),
            "etcdserver: authentication failed, invalid user ID or password");
}

// As when users are changed at the same time.
TEST_F(ClientTest, RepeatsTheRequestsOfACertificatesUserAfterUsersHaveChanged) {
  int requests = 0;
  etcd_.on<PutRequest>([&](const PutRequest&, const rpc::Metadata&) {
    if (++requests < 3)
      return refuse(GrpcCode::kInvalidArgument, "etcdserver: revision of auth store is old");
    return answer_with(PutResponse{});
  });
  EXPECT_TRUE(open({etcd_.start()})->put("a", "b"));
  EXPECT_EQ(requests, 3);
}

TEST_F(ClientTest, KeepsTheResultOfALoginThatOutlivesItsCall) {
  int logins = 0;
  etcd_.on<AuthenticateRequest>([&](const AuthenticateRequest&, const rpc::Metadata&) {
    ++logins;
    return refuse(GrpcCode::kInvalidArgument, "etcdserver: authentication failed");
  });
  Options options;
  options.user = options.password = "alice";
  const auto client = open({etcd_.start()}, options);
  loop_.interrupt();
  const auto login = client->log_in(std::chrono::seconds(5));
  ASSERT_FALSE(login);
  EXPECT_EQ(login.error().code, Code::kCanceled);
  ASSERT_TRUE(run_until([&] { return logins == 1; }));
  (void)loop_.run_for(std::chrono::milliseconds(20));  // for the response
}

// Requests that start while Client::log_in() is under way.
class LoginTest : public ClientTest {
 protected:
  LoginTest() {
    etcd_.on<AuthenticateRequest>([this](const AuthenticateRequest&, const rpc::Metadata&) {
      if (!accepts_logins_) return refuse(GrpcCode::kInvalidArgument, "etcdserver: bad password");
      AuthenticateResponse response;
      response.token = "token";
      return answer_with(response);
    });
    etcd_.on<PutRequest>([](const PutRequest&, const rpc::Metadata& metadata) {
      EXPECT_EQ(metadata.find("token"), "token");
      return answer_with(PutResponse{});
    });
    options_.user = options_.password = "alice";
  }

  void start_put(Client& client) {
    client.start(PutRequest{}, [this](const Result<PutResponse>& response) {
      outcome_ = response ? "done" : response.error().text();
    });
  }
  // The loop starts the request when the login has begun.
  void start_put_later(Client& client) {
    loop_.post([this, &client] { start_put(client); });
  }
  std::string outcome() {
    (void)run_until([this] { return !outcome_.empty(); });
    return outcome_;
  }

  Options options_;
  bool accepts_logins_ = true;
  std::string outcome_;
};

TEST_F(LoginTest, ContinuesWaitingRequestsAfterALogin) {
  const auto client = open({etcd_.start()}, options_);
  start_put_later(*client);
  EXPECT_TRUE(client->log_in(std::chrono::seconds(5)));
  EXPECT_EQ(outcome(), "done");
}

TEST_F(LoginTest, FailsWaitingRequestsWithTheErrorOfTheLogin) {
  accepts_logins_ = false;
  const auto client = open({etcd_.start()}, options_);
  start_put_later(*client);
  EXPECT_FALSE(client->log_in(std::chrono::seconds(5)));
  EXPECT_EQ(outcome(), "etcdserver: bad password");
}

TEST_F(LoginTest, KeepsRequestsWaitingThatHaveMoreTimeThanTheLogin) {
  const std::string address = etcd_.start();
  etcd_.stop();
  const auto client = open({address}, options_);
  start_put_later(*client);
  EXPECT_FALSE(client->log_in(std::chrono::milliseconds(20)));
  EXPECT_EQ(outcome_, "");
  etcd_.start(address);
  EXPECT_EQ(outcome(), "done");
}

TEST_F(LoginTest, ContinuesWaitingRequestsAfterASecondLogin) {
  const auto client = open({etcd_.start()}, options_);
  start_put(*client);  // begins a login of its own
  EXPECT_TRUE(client->log_in(std::chrono::seconds(5)));
  EXPECT_EQ(outcome(), "done");
}

TEST_F(ClientTest, CancelsAWaitingCallAfterAnInterrupt) {
  const auto client = open({"127.0.0.1:1"});
  loop_.interrupt();
  const auto get = client->get("a");
  ASSERT_FALSE(get);
  EXPECT_EQ(get.error().text(), "context canceled");
}

// The watch service of a server: a new watch gets all revisions from the one that the client asks
// for up to `newest`.
class WatchService {
 public:
  WatchService(FakeEtcd& etcd) {
    etcd.on_stream("/etcdserverpb.Watch/Watch", [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes& bytes) mutable {
        WatchRequest request;
        ASSERT_TRUE(decode(bytes.view(), request) && request.create_request);
        begin(call, request.create_request->start_revision);
      }});
      call.read(1);
    });
  }

  void begin(rpc::StreamCall& call, std::int64_t from) {
    asked_.push_back(from);
    WatchResponse created;
    created.header.revision = newest;
    created.created = true;
    (void)call.send(base::Rope(encode(created)));
    for (std::int64_t revision = from; revision != 0 && revision <= newest; ++revision)
      send(call, revision);
    call_ = call;
  }

  void change() { send(call_, ++newest); }
  const std::vector<std::int64_t>& asked() const { return asked_; }
  void drop() { call_ = {}; }

  std::int64_t newest = 5;

 private:
  static void send(rpc::StreamCall& call, std::int64_t revision) {
    WatchResponse response;
    response.header.revision = revision;
    Event event;
    event.kv.key = "k";
    event.kv.mod_revision = revision;
    response.events = {event, event};
    if (call) (void)call.send(base::Rope(encode(response)));
  }

  rpc::StreamCall call_;
  std::vector<std::int64_t> asked_;
};

TEST_F(ClientTest, ResumesAWatchWithoutLossOrRepetition) {
  WatchService service(etcd_);
  const std::string address = etcd_.start();
  const auto client = open({address});
  std::vector<std::int64_t> seen;
  WatchCreateRequest request;
  request.key = "k";
  const Watch watch(*client, request, {.on_response = [&](const WatchResponse& response) {
    for (const Event& event : response.events) seen.push_back(event.kv.mod_revision);
  }});
  ASSERT_TRUE(run_until([&] { return service.asked().size() == 1; }));
  service.change();
  ASSERT_TRUE(run_until([&] { return seen.size() == 2; }));
  service.drop();
  etcd_.stop();
  service.newest += 2;  // while the client is disconnected
  etcd_.start(address);
  ASSERT_TRUE(run_until([&] { return seen.size() == 6; }));
  service.change();
  ASSERT_TRUE(run_until([&] { return seen.size() == 8; }));
  EXPECT_EQ(seen, (std::vector<std::int64_t>{6, 6, 7, 7, 8, 8, 9, 9}));
  EXPECT_EQ(service.asked(), (std::vector<std::int64_t>{0, 7}));
  service.drop();
}

TEST_F(ClientTest, ContinuesAWatchAfterAnOutageLongerThanThePatience) {
  WatchService service(etcd_);
  const std::string address = etcd_.start();
  Options options;
  options.patience = std::chrono::milliseconds(1);
  const auto client = open({address}, options);
  std::vector<std::int64_t> seen;
  bool is_created = false;
  std::optional<Error> end;
  WatchCreateRequest request;
  request.key = "k";
  const Watch watch(*client, request,
                    {.on_response =
                         [&](const WatchResponse& response) {
                           seen.push_back(response.events.at(0).kv.mod_revision);
                         },
                     .on_end = [&](const Error& error, const WatchResponse&) { end = error; },
                     .on_created = [&](const WatchResponse&) { is_created = true; }});
  ASSERT_TRUE(run_until([&] { return is_created; }));
  service.drop();
  etcd_.stop();
  (void)loop_.run_for(std::chrono::milliseconds(300));
  ++service.newest;
  etcd_.start(address);
  EXPECT_TRUE(run_until([&] { return !seen.empty() || end; }));
  EXPECT_FALSE(end) << end->text();
  EXPECT_EQ(seen, std::vector<std::int64_t>{6});
  service.drop();
}

TEST_F(ClientTest, AsksForProgressOnceTheWatchHasBegun) {
  rpc::StreamCall begun;
  int questions = 0;
  etcd_.on_stream("/etcdserverpb.Watch/Watch", [&](rpc::StreamCall call) {
    call.set_events({.on_message = [&, call](const base::SharedBytes& bytes) mutable {
      WatchRequest request;
      ASSERT_TRUE(decode(bytes.view(), request));
      if (request.create_request) begun = call;
      if (request.progress_request) ++questions;
      call.read(1);
    }});
    call.read(1);
  });
  const auto client = open({etcd_.start()});
  WatchCreateRequest request;
  request.key = "k";
  Watch watch(*client, request, {.on_response = [](const WatchResponse&) {}});
  watch.ask_for_progress();
  ASSERT_TRUE(run_until([&] { return static_cast<bool>(begun); }));
  (void)client->get("k");  // its response arrives after everything that was sent before
  EXPECT_EQ(questions, 0);
  WatchResponse created;
  created.created = true;
  (void)begun.send(base::Rope(encode(created)));
  EXPECT_TRUE(run_until([&] { return questions == 1; }));
  begun = {};
}

TEST_F(ClientTest, AsksTheServerOnlyForWhatAWatchUses) {
  std::optional<WatchCreateRequest> asked;
  etcd_.on_stream("/etcdserverpb.Watch/Watch", [&](rpc::StreamCall call) {
    call.set_events({.on_message = [&, call](const base::SharedBytes& bytes) {
      WatchRequest request;
      if (decode(bytes.view(), request)) asked = request.create_request;
    }});
    call.read(1);
  });
  const auto client = open({etcd_.start()});
  WatchCreateRequest request = watch_of("k");
  request.prev_kv = request.fragment = true;
  request.watch_id = 7;
  const Watch watch(*client, request, {.on_response = [](const WatchResponse&) {}});
  ASSERT_TRUE(run_until([&] { return asked.has_value(); }));
  EXPECT_TRUE(asked->prev_kv);
  EXPECT_FALSE(asked->fragment);
  EXPECT_EQ(asked->watch_id, 0);
}

// A server that accepts only the newest token for watches and renewals.
class ExpiryTest : public ClientTest {
 protected:
  static constexpr const char* kStale = "etcdserver: invalid auth token";

  ExpiryTest() {
    etcd_.on<AuthenticateRequest>([this](const AuthenticateRequest&, const rpc::Metadata&) {
      AuthenticateResponse response;
      response.token = good_token_ = "token" + std::to_string(++logins_);
      return answer_with(response);
    });
    etcd_.on_stream("/etcdserverpb.Watch/Watch", [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes&) mutable {
        WatchResponse response;
        response.created = true;
        response.canceled = call.info().metadata.find("token") != good_token_;
        if (response.canceled) {
          response.cancel_reason =
              std::string("rpc error: code = Unauthenticated desc = ") + kStale;
        }
        (void)call.send(base::Rope(encode(response)));
      }});
      call.read(1);
    });
    etcd_.on_stream("/etcdserverpb.Lease/LeaseKeepAlive", [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes&) mutable {
        if (call.info().metadata.find("token") != good_token_)
          return call.finish({GrpcCode::kUnauthenticated, kStale});
        LeaseKeepAliveResponse response;
        response.TTL = 1;
        (void)call.send(base::Rope(encode(response)));
        call.read(1);
      }});
      call.read(1);
    });
    options_.user = options_.password = "alice";
  }

  Options options_;
  int logins_ = 0;
  std::string good_token_;
};

TEST_F(ExpiryTest, LogsInAgainForAWatch) {
  const std::string address = etcd_.start();
  const auto client = open({address}, options_);
  int created = 0;
  const Watch watch(*client, watch_of("k"),
                    {.on_response = [](const WatchResponse&) {},
                     .on_created = [&](const WatchResponse&) { ++created; }});
  ASSERT_TRUE(run_until([&] { return created == 1; }));
  good_token_ = "none";
  etcd_.stop();
  etcd_.start(address);
  EXPECT_TRUE(run_until([&] { return created == 2; }));
  EXPECT_EQ(logins_, 2);
}

TEST_F(ExpiryTest, EndsAWatchWhoseTokenItCannotRenew) {
  const auto client = open({etcd_.start()}, {.token = "old"});
  std::optional<Error> end;
  const Watch watch(*client, watch_of("k"),
                    {.on_response = [](const WatchResponse&) {},
                     .on_end = [&](const Error& error, const WatchResponse&) { end = error; }});
  ASSERT_TRUE(run_until([&] { return end.has_value(); }));
  EXPECT_TRUE(end->message.ends_with(kStale)) << end->message;
}

TEST_F(ExpiryTest, KeepsALeaseWithANewLogin) {
  const auto client = open({etcd_.start()}, options_);
  int renewals = 0;
  std::optional<Error> lost;
  const KeepAlive keep_alive(*client, 42,
                             {.on_renewed = [&](const LeaseKeepAliveResponse&) { ++renewals; },
                              .on_lost = [&](const Error& why) { lost = why; }});
  ASSERT_TRUE(run_until([&] { return renewals == 1; }));
  good_token_ = "none";
  EXPECT_TRUE(run_until([&] { return renewals == 2 || lost; }));
  EXPECT_FALSE(lost) << lost->text();
}

// The lease service of a server, which knows the lease 42 while `ttl` is above 0.
struct LeaseService {
  explicit LeaseService(FakeEtcd& etcd) {
    etcd.on_stream("/etcdserverpb.Lease/LeaseKeepAlive", [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes& bytes) mutable {
        LeaseKeepAliveRequest request;
        ASSERT_TRUE(decode(bytes.view(), request));
        EXPECT_EQ(request.ID, 42);
        ++renewals;
        std::this_thread::sleep_for(standstill);
        LeaseKeepAliveResponse response;
        response.ID = request.ID;
        response.TTL = ttl;
        (void)call.send(base::Rope(encode(response)));
        call.read(1);
      }});
      call.read(1);
    });
  }

  std::int64_t ttl = 1;
  std::chrono::milliseconds standstill{0};  // before the response
  int renewals = 0;
};

TEST_F(ClientTest, RenewsALeaseUntilItIsGone) {
  LeaseService service(etcd_);
  const auto client = open({etcd_.start()});
  std::optional<Error> lost;
  const KeepAlive keep_alive(*client, 42, {.on_lost = [&](const Error& why) { lost = why; }});
  ASSERT_TRUE(run_until([&] { return service.renewals == 3; }));
  EXPECT_FALSE(lost);
  service.ttl = 0;
  ASSERT_TRUE(run_until([&] { return lost.has_value(); }));
  EXPECT_EQ(lost->code, Code::kNotFound);
}

TEST_F(ClientTest, KeepsALeaseThroughAnOutageLongerThanThePatience) {
  LeaseService service(etcd_);
  service.ttl = 3;
  const std::string address = etcd_.start();
  Options options;
  options.patience = std::chrono::milliseconds(1);
  const auto client = open({address}, options);
  std::optional<Error> lost;
  const KeepAlive keep_alive(*client, 42, {.on_lost = [&](const Error& why) { lost = why; }});
  ASSERT_TRUE(run_until([&] { return service.renewals == 1; }));
  (void)loop_.run_for(std::chrono::milliseconds(20));  // for the response
  etcd_.stop();
  (void)loop_.run_for(std::chrono::milliseconds(700));
  EXPECT_FALSE(lost) << lost->text();
  etcd_.start(address);
  EXPECT_TRUE(run_until([&] { return service.renewals == 2 || lost; }));
  EXPECT_FALSE(lost) << lost->text();
}

TEST_F(ClientTest, ReportsALeaseAsLostIfItsFirstRenewalFails) {
  const auto client = open({"127.0.0.1:1"});
  std::optional<Error> lost;
  const KeepAlive keep_alive(*client, 42, {.on_lost = [&](const Error& why) { lost = why; }},
                             std::chrono::seconds(1));
  ASSERT_TRUE(run_until([&] { return lost.has_value(); }));
  EXPECT_EQ(lost->code, Code::kNotFound);
}

TEST_F(ClientTest, ReportsALeaseAsLostThatEndedBeforeItReadTheResponse) {
  LeaseService service(etcd_);
  service.standstill = std::chrono::milliseconds(1100);
  const auto client = open({etcd_.start()});
  std::optional<Error> lost;
  const KeepAlive keep_alive(*client, 42, {.on_lost = [&](const Error& why) { lost = why; }});
  ASSERT_TRUE(run_until([&] { return service.renewals == 1; }));
  service.standstill = {};
  (void)loop_.run_for(std::chrono::milliseconds(50));
  EXPECT_TRUE(lost);
  EXPECT_EQ(service.renewals, 1);
}

// Two servers of one address, as when a server is replaced while old requests still run there.
TEST_F(ClientTest, LeavesAServerThatOnlyFinishesItsRequests) {
  const WatchService service(etcd_);
  const std::string address = etcd_.start();
  const auto client = open({address});
  bool is_created = false;
  const Watch watch(*client, watch_of("k"),
                    {.on_response = [](const WatchResponse&) {},
                     .on_created = [&](const WatchResponse&) { is_created = true; }});
  ASSERT_TRUE(run_until([&] { return is_created; }));
  etcd_.leave();
  (void)loop_.run_for(std::chrono::milliseconds(20));
  FakeEtcd next(loop_);
  next.on<RangeRequest>(
      [](const RangeRequest&, const rpc::Metadata&) { return answer_with(RangeResponse{}); });
  next.start(address);
  const auto get = client->get("a");
  EXPECT_TRUE(get) << get.error().text();
}

}  // namespace
}  // namespace etcd::client
