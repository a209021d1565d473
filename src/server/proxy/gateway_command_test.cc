// Command lines that `etcd gateway start` refuses, with etcd's texts. proxy/ tests the gateway.
#include "server/proxy/gateway_command.h"

#include <gtest/gtest.h>

#include "rpc/listener.h"

namespace etcd::server {
namespace {

struct Ended {
  int status;
  std::string output;
  std::string errors;
};

Ended run(std::vector<std::string> words) {
  cli::Program program{.root = {.use = "etcd",
                                .summary = "",
                                .commands = {gateway_command(base::null_logger(), {})}}};
  words.insert(words.begin(), {"gateway", "start"});
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  const int status = cli::run(program, words);
  return {status, testing::internal::GetCapturedStdout(), testing::internal::GetCapturedStderr()};
}

TEST(GatewayCommand, RefusesEndpointsThatLeadBackToItself) {
  const Ended ended = run({"--listen-addr=127.0.0.1:31230", "--endpoints=http://localhost:31230"});
  EXPECT_EQ(ended.status, 1);
  EXPECT_EQ(ended.output,
            "SRV or endpoint (localhost:31230->127.0.0.1:31230) should not resolve to the gateway "
            "listen addr "
            "(127.0.0.1:31230)\n");
}

TEST(GatewayCommand, RefusesItselfIfItListensOnAllInterfaces) {
  for (const std::string listen : {":31230", "0.0.0.0:31230", "[::]:31230"}) {
    const Ended ended = run({"--listen-addr=" + listen, "--endpoints=127.0.0.1:31230"});
    EXPECT_EQ(ended.status, 1);
    EXPECT_TRUE(ended.output.ends_with("listen addr (" + listen + ")\n")) << ended.output;
  }
}

TEST(GatewayCommand, RefusesWhatIsNotAnAddress) {
  EXPECT_EQ(run({"--endpoints=foo"}).output, "error parsing endpoint \"foo\"\n");
  EXPECT_EQ(run({"--endpoints=127.0.0.1:70000"}).output,
            "error parsing endpoint \"127.0.0.1:70000\"\n");
  EXPECT_EQ(run({"--listen-addr=31230"}).output, "failed to validate listen address: 31230\n");
  EXPECT_EQ(run({"--listen-addr=127.0.0.1:70000"}).errors,
            "listen tcp: address 70000: invalid port\n");
  EXPECT_EQ(run({"--endpoints=no.such.host.invalid:1"}).output,
            "failed to resolve endpoint host: no.such.host.invalid\n");
}

TEST(GatewayCommand, SaysThatTheAddressIsTaken) {
  auto taken = rpc::Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(taken && taken->listen());
  const Ended ended = run({"--listen-addr=" + taken->address()});
  EXPECT_EQ(ended.status, 1);
  EXPECT_EQ(ended.errors, "listen tcp " + taken->address() + ": bind: address already in use\n");
}

}  // namespace
}  // namespace etcd::server
