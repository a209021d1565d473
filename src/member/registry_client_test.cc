#include "member/registry_client.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "member/threads.h"
#include "rpc/server.h"
#include "tls/testing/authority.h"

namespace etcd::member {
namespace {

// A registry with nothing in it, and with authentication off.
class EmptyRegistry {
 public:
  explicit EmptyRegistry(std::shared_ptr<const rpc::TlsListen> tls = nullptr) {
    services_.add("etcdserverpb.KV", "Range", rpc::UnaryHandler([](rpc::UnaryCall call) { std::move(call).respond({}); }));
    services_.add("etcdserverpb.Auth", "Authenticate", rpc::UnaryHandler([this](rpc::UnaryCall call) {
                    ++logins_;
                    std::move(call).fail({rpc::GrpcCode::kFailedPrecondition, "etcdserver: authentication is not enabled"});
                  }));
    const rpc::HttpHandler http = [](const rpc::HttpRequest&, rpc::HttpResponder responder) { std::move(responder).respond(rpc::not_found()); };
    server_ = std::make_unique<rpc::Server>(rpc::Options(), services_, http, std::vector<rpc::Loop*>{&thread_.loop()}, base::null_logger());
    address_ = *server_->listen("127.0.0.1:0", rpc::Serves::kBoth, std::move(tls));
    thread_.start();
  }
  ~EmptyRegistry() { thread_.stop(); }

  const std::string& address() const { return address_; }
  int logins() const { return logins_; }

 private:
  std::atomic<int> logins_ = 0;
  rpc::ServiceTable services_;
  LoopThread thread_{"registry", base::system_clock()};
  std::unique_ptr<rpc::Server> server_;
  std::string address_;
};

// What reading the registry fails with.
std::string fault_of(const DiscoveryConfig& config) {
  const auto registry = open_registry(config);
  if (!registry) return describe(registry.error());
  const auto entries = registry->read("/_etcd/registry/t/members/");
  return entries ? "" : describe(entries.error());
}

TEST(RegistryClient, AUserIsNoFaultWhereNobodyLogsIn) {
  const EmptyRegistry registry;
  DiscoveryConfig config;
  config.endpoints = {"http://" + registry.address()};
  config.user = "root";
  EXPECT_EQ(fault_of(config), "");
  EXPECT_EQ(registry.logins(), 0) << "there is no password";
  config.password = "secret";
  EXPECT_EQ(fault_of(config), "");
  EXPECT_EQ(registry.logins(), 1);
}

TEST(RegistryClient, AnHttpsEndpointIsEnoughForTls) {
  const tls::testing::TemporaryFolder folder;
  tls::testing::Authority authority(folder);
  const tls::testing::Pair pair = authority.issue("server");
  tls::Settings settings;
  settings.cert_file = pair.cert_file;
  settings.key_file = pair.key_file;
  const auto context = tls::Context::open(tls::Role::kServer, settings, {}, base::system_clock(), base::null_logger());
  ASSERT_TRUE(context) << describe(context.error());
  const EmptyRegistry registry(std::make_shared<const rpc::TlsListen>(rpc::TlsListen{.context = *context}));

  DiscoveryConfig config;
  config.endpoints = {"https://" + registry.address()};
  EXPECT_NE(fault_of(config).find("certificate signed by unknown authority"), std::string::npos) << fault_of(config);
  config.insecure_skip_tls_verify = true;
  EXPECT_EQ(fault_of(config), "");
}

}  // namespace
}  // namespace etcd::member
