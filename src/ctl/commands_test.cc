// Commands of etcdctl, with a server whose responses the tests provide.
#include "ctl/commands.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>

#include "ctl/interrupts.h"
#include "ctl/maintenance/put_load.h"
#include "ctl/maintenance/status_table.h"
#include "ctl/program.h"
#include "ctl/testing/commands_fixture.h"

namespace etcd::ctl {
namespace {

using client::testing::answer_with;
using client::testing::UnaryAnswer;
using testing::CommandsTest;

UnaryAnswer list_no_leases(const client::LeaseLeasesRequest&, const rpc::Metadata&) {
  return answer_with(client::LeaseLeasesResponse());
}

TEST_F(CommandsTest, ReportsThatTheInputOfImportIsUnreadable) {
  EXPECT_EQ(run(import_command(session_), {"/"}), cli::kExitError);
  EXPECT_EQ(output_, "read input: is a directory");
}

TEST_F(CommandsTest, EnablesAuthenticationWhetherTheRoleRootExistsOrNot) {
  using client::testing::refuse;
  std::string refusal;  // of the role
  bool has_role = false;
  etcd_.on<client::AuthRoleAddRequest>(
      [&](const client::AuthRoleAddRequest&, const rpc::Metadata&) -> UnaryAnswer {
        if (refusal.empty()) return answer_with(client::AuthRoleAddResponse{});
        return refuse(rpc::GrpcCode::kFailedPrecondition, refusal);
      });
  etcd_.on<client::AuthUserGrantRoleRequest>(
      [&](const client::AuthUserGrantRoleRequest& request, const rpc::Metadata&) {
        has_role = request.user == "root" && request.role == "root";
        return answer_with(client::AuthUserGrantRoleResponse{});
      });
  etcd_.on<client::AuthEnableRequest>(
      [&](const client::AuthEnableRequest&, const rpc::Metadata&) -> UnaryAnswer {
        if (has_role) return answer_with(client::AuthEnableResponse{});
        return refuse(rpc::GrpcCode::kFailedPrecondition,
                      "etcdserver: root user does not have root role");
      });
  start();
  for (const char* text : {"", "etcdserver: role name already exists"}) {
    refusal = text;
    has_role = false;
    EXPECT_EQ(run(auth_command(session_).commands.at(0), {}), 0) << output_;
    EXPECT_EQ(output_, "Authentication Enabled\n");
  }
  refusal = "etcdserver: permission denied";
  has_role = false;
  EXPECT_EQ(run(auth_command(session_).commands.at(0), {}), cli::kExitError);
  EXPECT_EQ(output_, refusal);
}

// An odd server claims that there are more keys, but sends none, or the last possible ones.
TEST_F(CommandsTest, EndsAListingThatCannotContinue) {
  int requests = 0;
  client::RangeResponse page;
  etcd_.on<client::RangeRequest>(
      [&](const client::RangeRequest&, const rpc::Metadata&) -> UnaryAnswer {
        if (++requests > 5) return client::testing::refuse(rpc::GrpcCode::kInternal, "endless");
        return answer_with(page);
      });
  start();
  page.more = true;
  EXPECT_EQ(run(ls_command(session_), {"--names-only"}), 0) << output_;
  requests = 0;
  page.kvs.emplace_back().key = "\xff\xff key";
  EXPECT_EQ(run(ls_command(session_), {"--names-only", "--separator=\xff"}), 0) << output_;
}

TEST_F(CommandsTest, PrintsAllKeysOfALargeRangeThatIsSortedByATarget) {
  constexpr int kKeys = 300;
  etcd_.on<client::RangeRequest>([](const client::RangeRequest& request, const rpc::Metadata&) {
    EXPECT_EQ(request.sort_order, client::SortOrder::kAscend) << "Go's etcd needs the order";
    client::RangeResponse response;
    for (int i = kKeys; i > 0; --i) {  // the last key was changed first
      const std::string key = "k" + std::to_string(kKeys + i);
      if (key < request.key) continue;
      response.more = request.limit > 0 && std::ssize(response.kvs) == request.limit;
      if (response.more) break;
      response.kvs.emplace_back().key = key;
    }
    return answer_with(response);
  });
  start();
  EXPECT_EQ(run(get_command(session_), {"k", "--prefix", "--keys-only", "--sort-by=modify"}), 0);
  EXPECT_EQ(std::ranges::count(output_, 'k'), kKeys);
  EXPECT_TRUE(output_.starts_with("k600\n\nk599\n")) << output_;
  EXPECT_TRUE(output_.ends_with("k302\n\nk301\n\n")) << output_;
}

TEST_F(CommandsTest, PrintsALargeRangeAlthoughAServerEnds) {
  etcd_.on<client::RangeRequest>([](const client::RangeRequest&, const rpc::Metadata&) {
    client::RangeResponse response;
    response.header.revision = 7;
    response.kvs.emplace_back().key = "k1";
    response.more = true;
    return answer_with(response);
  });
  etcd_.on_answer_stream<client::RangeStreamRequest>(
      [](const client::RangeStreamRequest& request, rpc::StreamCall call) {
        EXPECT_EQ(request.revision, 7);
        const bool is_second = request.key > "k2";
        client::RangeStreamResponse part;
        part.range_response.kvs.emplace_back().key = is_second ? "k3" : "k2";
        (void)call.send(base::Rope(client::encode(part)));
        call.finish(is_second ? rpc::GrpcStatus()
                              : rpc::GrpcStatus{rpc::GrpcCode::kUnavailable, "server stopped"});
      });
  start();
  EXPECT_EQ(run(get_command(session_), {"k", "--prefix", "--keys-only"}), 0);
  EXPECT_EQ(output_, "k1\n\nk2\n\nk3\n\n");
}

// The values exceed what a spool keeps in memory.
TEST_F(CommandsTest, PrintsTheValuesOfALargeStreamInOrder) {
  constexpr std::size_t kValueBytes = std::size_t{6} << 20;
  etcd_.on_answer_stream<client::RangeStreamRequest>(
      [](const client::RangeStreamRequest&, rpc::StreamCall call) {
        for (const char letter : {'a', 'b', 'c', 'd'}) {
          client::RangeStreamResponse part;
          part.range_response.kvs.emplace_back().value.assign(kValueBytes, letter);
          (void)call.send(base::Rope(client::encode(part)));
        }
        call.finish({});
      });
  start();
  EXPECT_EQ(run(get_command(session_), {"k", "--prefix", "--stream", "--print-value-only"}), 0);
  std::string expected;
  for (const char letter : {'a', 'b', 'c', 'd'})
    expected += std::string(kValueBytes, letter) + "\n";
  EXPECT_TRUE(output_ == expected);
}

TEST_F(CommandsTest, LimitsTheTimeForTheRestOfALargeRange) {
  etcd_.on<client::RangeRequest>([](const client::RangeRequest& request, const rpc::Metadata&) {
    client::RangeResponse response;
    response.kvs.emplace_back().key = request.key;
    response.more = true;
    return answer_with(response);
  });
  std::vector<rpc::StreamCall> unanswered;
  etcd_.on_answer_stream<client::RangeStreamRequest>(
      [&](const client::RangeStreamRequest&, const rpc::StreamCall& call) {
        unanswered.push_back(call);
      });
  start();
  options_.command_timeout = std::chrono::milliseconds(300);
  options_.has_command_timeout = true;
  rpc::Loop& loop = session_.loop().inner();
  rpc::Timer give_up([this] { session_.loop().interrupt(); });
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"k", "--prefix"}, {"k", "--prefix", "--stream"}}) {
    loop.timers().start(give_up, loop.clock().monotonic_ns() + 10 * rpc::kSecond);
    EXPECT_EQ(run(get_command(session_), words), cli::kExitError);
    EXPECT_NE(output_.find("context deadline exceeded"), std::string::npos) << output_;
  }
}

// As other commands do: ETCDCTL_CACERT may be set for another cluster.
TEST_F(CommandsTest, ReadsPagesWithoutTlsFromAPlainEndpoint) {
  start();
  options_.endpoints = {"http://" + options_.endpoints[0]};
  options_.cacert = "/no/such/file";
  EXPECT_EQ(run(space_command(session_), {}), cli::kExitError);
  EXPECT_TRUE(output_.ends_with("404 page not found")) << output_;
}

TEST_F(CommandsTest, DefragmentsTheOtherMembersIfTheLoginFailsAtOne) {
  etcd_.on<client::AuthenticateRequest>(
      [](const client::AuthenticateRequest&, const rpc::Metadata&) {
        return answer_with(client::AuthenticateResponse{});
      });
  etcd_.on<client::StatusRequest>([](const client::StatusRequest&, const rpc::Metadata&) {
    return answer_with(client::StatusResponse{});
  });
  etcd_.on<client::DefragmentRequest>([](const client::DefragmentRequest&, const rpc::Metadata&) {
    return answer_with(client::DefragmentResponse{});
  });
  options_.user = "ann:secret";
  start();
  const std::string here = options_.endpoints[0];
  options_.endpoints = {"127.0.0.1:1", here};
  options_.command_timeout = std::chrono::seconds(1);
  EXPECT_EQ(run(defrag_command(session_), {}), cli::kExitError);
  EXPECT_TRUE(output_.starts_with("Finished defragmenting etcd member[" + here + "]")) << output_;
}

TEST_F(CommandsTest, NamesTheFlagThatLimitsTheLogin) {
  rpc::StreamCall login;
  etcd_.on_stream("/etcdserverpb.Auth/Authenticate",
                  [&](rpc::StreamCall call) { login = std::move(call); });
  options_.user = "ann:secret";
  options_.dial_timeout = std::chrono::seconds(1);  // enough to connect
  options_.has_dial_timeout = true;
  start();
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), cli::kExitNoConnection);
  EXPECT_EQ(output_,
            "context deadline exceeded (the login got no answer within 1s, which --dial-timeout "
            "sets)");
}

// stdin, until the object is destroyed, with `text` to read.
class PipedInput {
 public:
  explicit PipedInput(std::string_view text) : before_(::dup(STDIN_FILENO)) {
    int ends[2];
    EXPECT_EQ(::pipe(ends), 0);
    EXPECT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
    ::dup2(ends[0], STDIN_FILENO);
    ::close(ends[0]);
    ::close(ends[1]);
  }
  ~PipedInput() {
    ::dup2(before_, STDIN_FILENO);
    ::close(before_);
    std::clearerr(stdin);
  }
  PipedInput(const PipedInput&) = delete;
  PipedInput& operator=(const PipedInput&) = delete;

 private:
  int before_;
};

TEST_F(CommandsTest, ImportsTheLinesBeforeAnInvalidOne) {
  etcd_.on<client::LeaseLeasesRequest>(list_no_leases);
  std::vector<std::string> keys;
  etcd_.on<client::PutRequest>([&](const client::PutRequest& put, const rpc::Metadata&) {
    keys.push_back(put.key);
    return answer_with(client::PutResponse());
  });
  start();
  const PipedInput input(R"({"key":"a","value":"1"}
{"value":"2"}
)");
  EXPECT_EQ(run(import_command(session_), {}), cli::kExitInvalidInput);
  EXPECT_EQ(output_,
            "line 2: the line has no key; import reads what `etcdctl export` writes (the lines "
            "before it are imported)");
  EXPECT_EQ(keys, std::vector<std::string>{"a"});
}

// Serves an import into an empty cluster.
void record_puts(client::testing::FakeEtcd& etcd,
                 const std::function<void(const client::PutRequest&)>& record) {
  etcd.on<client::LeaseLeasesRequest>(list_no_leases);
  etcd.on<client::RangeRequest>(
      [](const auto&, const rpc::Metadata&) { return answer_with(client::RangeResponse()); });
  etcd.on<client::PutRequest>([record](const client::PutRequest& put, const rpc::Metadata&) {
    record(put);
    return answer_with(client::PutResponse());
  });
  etcd.on<client::TxnRequest>([record](const client::TxnRequest& txn, const rpc::Metadata&) {
    for (const client::RequestOp& operation : txn.success) {
      if (operation.request_put) record(*operation.request_put);
    }
    client::TxnResponse response;
    response.succeeded = true;
    return answer_with(response);
  });
}

TEST_F(CommandsTest, ImportsEachKeyByItselfAndOwnersFirst) {
  std::string keys;
  record_puts(etcd_, [&](const client::PutRequest& put) {
    keys += put.key.substr(put.key.rfind('/') + 1) + (put.value.size() == 1 ? "=" + put.value : "");
    keys += " ";
  });
  start();
  const PipedInput input(R"({"key":"a","value":"1"}
{"key":"/registry/pods/pod","value":"{\"metadata\":{\"ownerReferences\":[{\"uid\":\"s\",\"name\":\"set\"}]}}"}
{"key":"/registry/sets/set","value":"{\"metadata\":{\"uid\":\"s\",\"ownerReferences\":[{\"uid\":\"d\",\"name\":\"top\"}]}}"}
{"key":"b","value":"k8s:enc:"}
{"key":"/registry/tops/top","value":"{\"metadata\":{\"uid\":\"d\"}}"}
{"key":"a","value":"2"}
{"key":"b","value":"3"}
)");
  EXPECT_EQ(run(import_command(session_), {}), 0) << output_;
  EXPECT_EQ(keys, "a=1 a=2 top set pod b=3 ");
}

TEST_F(CommandsTest, ImportsVolumesLastAndOnlyFromACompleteInput) {
  std::string values;
  record_puts(etcd_, [&](const client::PutRequest& put) { values += put.value.back(); });
  start();
  const std::string lines = R"({"key":"/registry/persistentvolumes/a","value":"k8s:enc:3"}
{"key":"/registry/persistentvolumeclaims/a/a","value":"k8s:enc:2"}
{"key":"/registry/namespaces/a","value":"k8s:enc:1"}
)";
  for (const bool is_complete : {true, false}) {
    values.clear();
    const PipedInput input(is_complete ? lines : lines + "{");
    EXPECT_EQ(run(import_command(session_), {}), is_complete ? 0 : cli::kExitInvalidInput);
    EXPECT_EQ(values, is_complete ? "123" : "12");
  }
}

TEST_F(CommandsTest, ImportsNoDependentsAfterAWriteHasFailed) {
  etcd_.on<client::LeaseLeasesRequest>(list_no_leases);
  std::string keys;
  etcd_.on<client::PutRequest>([&](const client::PutRequest& put, const rpc::Metadata&) {
    keys += put.key + " ";
    return client::testing::refuse(rpc::GrpcCode::kPermissionDenied, "denied");
  });
  start();
  const PipedInput input(R"({"key":"secret","value":"k8s:enc:"}
{"key":"a","value":"1"}
{"key":"a","value":"2"}
)");
  EXPECT_EQ(run(import_command(session_), {}), cli::kExitError);
  EXPECT_EQ(keys, "a ");
}

TEST_F(CommandsTest, ReadsAMissingPasswordFromAPipe) {
  std::string password;
  etcd_.on<client::AuthenticateRequest>(
      [&](const client::AuthenticateRequest& request, const rpc::Metadata&) {
        password = request.password;
        return answer_with(client::AuthenticateResponse{});
      });
  client::TxnRequest transaction;
  etcd_.on<client::TxnRequest>([&](const client::TxnRequest& request, const rpc::Metadata&) {
    transaction = request;
    return answer_with(client::TxnResponse{});
  });
  options_.user = "root";
  start();
  const PipedInput input("secret\r\n\nput a b\n\n\n");
  EXPECT_EQ(run(txn_command(session_), {}), 0) << output_;
  EXPECT_EQ(password, "secret");
  EXPECT_EQ(transaction.success.size(), 1u) << "the rest of the input is the transaction";
}

TEST_F(CommandsTest, TakesTheWholeLineAsANewPassword) {
  std::string password;
  etcd_.on<client::AuthUserAddRequest>(
      [&](const client::AuthUserAddRequest& request, const rpc::Metadata&) {
        password = request.password;
        return answer_with(client::AuthUserAddResponse{});
      });
  start();
  const PipedInput input(" two\twords \r\nsecond line\n");
  EXPECT_EQ(run(user_command(session_).commands.at(0), {"ann", "--interactive=false"}), 0);
  EXPECT_EQ(password, " two\twords ");
}

TEST_F(CommandsTest, ImportsAnArray) {
  etcd_.on<client::LeaseLeasesRequest>(list_no_leases);
  std::string keys;
  etcd_.on<client::PutRequest>([&](const client::PutRequest& put, const rpc::Metadata&) {
    keys += put.key;
    return answer_with(client::PutResponse());
  });
  start();
  const PipedInput input("[\r{\"key\":\r\"a\",\"value\":\"\"},{\"key\":\"b\",\"value\":\"\"}]");
  EXPECT_EQ(run(import_command(session_), {}), 0) << output_;
  EXPECT_EQ(keys, "ab");
}

TEST_F(CommandsTest, FindsAMemberByANameThatIsValidHex) {
  client::MemberListResponse list;
  list.members = {{0xe2, "e1", {}, {}}, {7, "e2", {}, {}}};
  etcd_.on<client::MemberListRequest>(
      [&](const client::MemberListRequest&, const rpc::Metadata&) { return answer_with(list); });
  std::vector<std::uint64_t> removed;
  etcd_.on<client::MemberRemoveRequest>(
      [&](const client::MemberRemoveRequest& request, const rpc::Metadata&) {
        removed.push_back(request.ID);
        return answer_with(client::MemberRemoveResponse{});
      });
  start();
  const cli::Command remove = member_command(session_).commands.at(1);
  EXPECT_EQ(run(remove, {"e1"}), 0);
  EXPECT_EQ(run(remove, {"e2"}), 0);
  EXPECT_EQ(removed, (std::vector<std::uint64_t>{0xe2, 0xe2})) << "an id wins over a name";
  EXPECT_EQ(run(remove, {"nobody"}), cli::kExitBadArguments);
  EXPECT_EQ(output_,
            "bad member ID arg (no member is named \"nobody\"), expecting ID in Hex or one of the "
            "names e1, e2");
  list.members[1].name = "3f2a9c81d0be";
  EXPECT_EQ(run(remove, {"3f2a9c81d0be"}), 0);
  EXPECT_EQ(removed.back(), 7U);
}

TEST_F(CommandsTest, DoesNotCallALearnerHealthyByItsStatusAlone) {
  etcd_.on<client::RangeRequest>([](const client::RangeRequest&, const rpc::Metadata&) {
    return client::testing::refuse(rpc::GrpcCode::kFailedPrecondition,
                                   "etcdserver: rpc not supported for learner");
  });
  client::StatusResponse status;
  etcd_.on<client::StatusRequest>(
      [&](const client::StatusRequest&, const rpc::Metadata&) { return answer_with(status); });
  start();
  const cli::Command health = endpoint_command(session_).commands.at(0);
  options_.write_out = "json";
  options_.command_timeout = std::chrono::seconds(1);
  EXPECT_EQ(run(health, {}), cli::kExitError);
  EXPECT_NE(output_.find("does not confirm a quorum"), std::string::npos) << output_;
  status.errors = {"etcdserver: no leader"};
  EXPECT_EQ(run(health, {}), cli::kExitError);
  EXPECT_NE(output_.find("etcdserver: no leader"), std::string::npos) << output_;
}

TEST_F(CommandsTest, RefusesToDefragmentAFolderWithAnEmptyName) {
  start();
  EXPECT_EQ(run(defrag_command(session_), {"--data-dir", ""}), cli::kExitBadArguments);
}

// A server that begins to listen 600 ms after the command has started.
class LateServerTest : public CommandsTest {
 protected:
  LateServerTest() {
    etcd_.on<client::PutRequest>([](const client::PutRequest&, const rpc::Metadata&) {
      return answer_with(client::PutResponse{});
    });
    etcd_.on_stream("/etcdserverpb.Lease/LeaseKeepAlive", [](rpc::StreamCall call) {
      call.finish({rpc::GrpcCode::kPermissionDenied, "etcdserver: reached"});
    });
    start();
    etcd_.stop();
    rpc::Loop& loop = session_.loop().inner();
    loop.timers().start(listen_, loop.clock().monotonic_ns() + 600'000'000);
    options_.command_timeout = std::chrono::milliseconds(300);
  }

  rpc::Timer listen_{[this] { etcd_.start(options_.endpoints[0]); }};
};

TEST_F(LateServerTest, NamesTheCauseAfterTheCommandTimeout) {
  listen_.cancel();
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), cli::kExitError);
  EXPECT_TRUE(output_.ends_with("connect: connection refused)")) << output_;
}

TEST_F(LateServerTest, WaitsForTheDialTimeout) {
  options_.dial_timeout = std::chrono::minutes(1);
  options_.has_dial_timeout = true;
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), 0) << output_;
}

TEST_F(LateServerTest, WaitsForTheCommandTimeoutDespiteAShortDialTimeout) {
  options_.command_timeout = std::chrono::minutes(1);
  options_.dial_timeout = std::chrono::milliseconds(100);
  options_.has_dial_timeout = true;
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), 0) << output_;
}

TEST_F(LateServerTest, GivesUpOnALoginAfterAShortDialTimeout) {
  listen_.cancel();
  options_.user = "ann:secret";
  options_.command_timeout = std::chrono::hours(1);
  options_.dial_timeout = std::chrono::milliseconds(100);
  options_.has_dial_timeout = true;
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), cli::kExitNoConnection);
  EXPECT_TRUE(output_.ends_with("connect: connection refused)")) << output_;
}

TEST_F(LateServerTest, GivesUpOnALoginInALastingCommand) {
  listen_.cancel();
  options_.user = "ann:secret";
  options_.dial_timeout = std::chrono::milliseconds(100);
  EXPECT_EQ(run(lease_command(session_).commands.back(), {"1"}), cli::kExitNoConnection);
  EXPECT_TRUE(output_.ends_with("connect: connection refused)")) << output_;
}

TEST_F(LateServerTest, WaitsWithoutALimitInALastingCommand) {
  ::testing::internal::CaptureStderr();
  run(lease_command(session_).commands.back(), {"1"});
  const std::string notice = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(output_, "etcdserver: reached");
  EXPECT_TRUE(notice.starts_with("Still waiting for a server (127.0.0.1:")) << notice;
}

TEST_F(CommandsTest, DoesNotExtendTheTimeoutOfARequestThatIsUnderWay) {
  rpc::StreamCall unanswered;
  etcd_.on_stream("/etcdserverpb.KV/Put",
                  [&](rpc::StreamCall call) { unanswered = std::move(call); });
  start();
  options_.command_timeout = std::chrono::milliseconds(100);
  options_.dial_timeout = std::chrono::hours(1);
  options_.has_dial_timeout = true;
  EXPECT_EQ(run(put_command(session_), {"a", "b"}), cli::kExitError);
}

TEST_F(CommandsTest, DoesNotTakeAValueForThePassword) {
  std::string value;
  etcd_.on<client::PutRequest>([&](const client::PutRequest& request, const rpc::Metadata&) {
    value = request.value;
    return answer_with(client::PutResponse{});
  });
  options_.user = "root";
  start();
  const PipedInput input("first\nsecond\n");
  EXPECT_EQ(run(put_command(session_), {"a"}), 0) << output_;
  EXPECT_EQ(value, "first\nsecond\n");
}

TEST(Program, ReportsTheExitStatusIfTheCallerIgnoresSigchld) {
  const auto before = ::signal(SIGCHLD, SIG_IGN);
  const auto exit = run_program({"sh", "-c", "exit 7"}, {});
  ::signal(SIGCHLD, before);
  ASSERT_TRUE(exit);
  EXPECT_EQ(exit->status, 7);
}

TEST(Interrupts, IgnoresAHangupUnderNohup) {
  client::EventLoop loop;
  const auto before = ::signal(SIGHUP, SIG_IGN);
  {
    const Interrupts interrupts(loop);
    ::raise(SIGHUP);
    EXPECT_TRUE(loop.run_for(std::chrono::milliseconds(20)));
    EXPECT_EQ(interrupts.signal(), 0);
  }
  ::signal(SIGHUP, before);
}

// Services and cron jobs have /dev/null as stdin.
TEST_F(CommandsTest, EndsAnInteractiveWatchWithoutInput) {
  start();
  const PipedInput replaced("");
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  ::dup2(nothing, STDIN_FILENO);
  ::close(nothing);
  EXPECT_EQ(run(watch_command(session_), {"-i"}), cli::kExitInvalidInput);
  EXPECT_EQ(output_, "error reading watch request line: EOF");
}

TEST_F(CommandsTest, StopsALoadAfterAnInterrupt) {
  std::int64_t puts = 0;
  etcd_.on<client::PutRequest>([&](const client::PutRequest&, const rpc::Metadata&) {
    if (++puts == 10) session_.loop().interrupt();
    return answer_with(client::PutResponse{});
  });
  start();
  ASSERT_TRUE(session_.begin(kAnyFormat));
  PutLoad load(session_, {.prefix = "p", .connections = 2, .puts = 1'000'000});
  ASSERT_TRUE(load.run([](std::int64_t, double) {}));
  const std::int64_t written = puts;
  (void)session_.loop().run_for(std::chrono::milliseconds(50));
  EXPECT_EQ(puts, written);
}

// A server whose watch sends changes as fast as the client reads them.
class EagerSource {
 public:
  static constexpr std::size_t kValueBytes = 64 * 1024;
  static constexpr std::int64_t kChanges = 1000;

  explicit EagerSource(client::EventLoop& loop) : etcd_(loop) {
    etcd_.on_stream("/etcdserverpb.Watch/Watch", [this](rpc::StreamCall call) {
      call.set_events({.on_message = [this, call](const base::SharedBytes&) mutable { send(call); },
                       .on_writable = [this, call]() mutable { send(call); }});
      call.read(1);
    });
  }
  std::string start() { return etcd_.start(); }
  std::int64_t sent() const { return sent_; }

 private:
  void send(rpc::StreamCall& call) {
    bool is_writable = true;
    while (is_writable && sent_ < kChanges) {
      client::WatchResponse response;
      response.header.revision = ++sent_ + 1;
      client::KeyValue& kv = response.events.emplace_back().kv;
      kv.key = "k";
      kv.value.assign(kValueBytes, 'v');
      kv.mod_revision = response.header.revision;
      is_writable = call.send(base::Rope(client::encode(response)));
    }
  }

  client::testing::FakeEtcd etcd_;
  std::int64_t sent_ = 0;
};

// A mirror prints its count of changes every 30 seconds.
std::string after_counts(std::string output) {
  return output.erase(0, output.find_first_not_of("0123456789\n"));
}

TEST_F(CommandsTest, KeepsFewChangesInMemoryIfTheMirrorIsSlow) {
  EagerSource source(session_.loop());
  std::int64_t written = 0, most_under_way = 0;
  etcd_.on<client::TxnRequest>([&](const client::TxnRequest&, const rpc::Metadata&) {
    most_under_way = std::max(most_under_way, source.sent() - written);
    if (++written == EagerSource::kChanges) session_.loop().interrupt();
    return answer_with(client::TxnResponse{});
  });
  options_.endpoints = {source.start()};
  EXPECT_EQ(run(make_mirror_command(session_), {"--rev=2", etcd_.start()}), cli::kExitError);
  EXPECT_EQ(after_counts(output_), "context canceled");
  EXPECT_EQ(written, EagerSource::kChanges);
  EXPECT_LT(most_under_way * EagerSource::kValueBytes, 32 * 1024 * 1024);
}

TEST_F(CommandsTest, ContinuesAMirrorAfterAnOutageOfItsDestination) {
  EagerSource source(session_.loop());
  rpc::Loop& loop = session_.loop().inner();
  const auto after_ms = [&](rpc::Timer& timer, std::int64_t time) {
    loop.timers().start(timer, loop.clock().monotonic_ns() + time * rpc::kSecond / 1000);
  };
  std::string destination;
  rpc::Timer come_back([&] { etcd_.start(destination); });
  rpc::Timer stop([&] {
    etcd_.stop();
    after_ms(come_back, 1500);
  });
  std::int64_t written = 0;
  etcd_.on<client::TxnRequest>([&](const client::TxnRequest&, const rpc::Metadata&) {
    if (++written == 10) after_ms(stop, 0);
    if (written == EagerSource::kChanges) session_.loop().interrupt();
    return answer_with(client::TxnResponse{});
  });
  options_.endpoints = {source.start()};
  options_.command_timeout = std::chrono::seconds(1);
  options_.has_command_timeout = true;
  destination = etcd_.start();
  EXPECT_EQ(run(make_mirror_command(session_), {"--rev=2", destination}), cli::kExitError);
  EXPECT_EQ(after_counts(output_), "context canceled");
  EXPECT_EQ(written, EagerSource::kChanges);
}

TEST(StatusTable, ToleratesANegativeSize) {
  client::StatusResponse status;
  status.dbSize = -1;
  status.dbSizeInUse = 4096;
  EXPECT_EQ(status_row("a:1", status).at(6), "0%");
}

}  // namespace
}  // namespace etcd::ctl
