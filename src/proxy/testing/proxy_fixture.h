// ProxyFixture: runs a client, the gRPC proxy and fake members on one loop.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/core.h"
#include "client/testing/fake_etcd.h"
#include "proxy/grpc_proxy.h"

namespace etcd::proxy::testing {

// A client's stream to the proxy, which records all that it receives.
struct RecordedStream {
  std::unique_ptr<rpc::GrpcCall> call;
  std::vector<std::string> responses;
  std::optional<rpc::GrpcStatus> end;
};

class ProxyFixture : public ::testing::Test {
 protected:
  // Starts `etcd_` as the first endpoint; `cluster_` may already name others.
  void start(GrpcProxy::Options options = {}, const rpc::Options& serving = {}) {
    address_ = etcd_.start();
    cluster_.endpoints.insert(cluster_.endpoints.begin(), address_);
    members_ = *Members::open(loop_.inner(), cluster_, probes_, metrics_, base::null_logger());
    options.pages.run_blocking = [](BlockingJob job) { job(); };
    proxy_ =
        std::make_unique<GrpcProxy>(*members_, std::move(options), metrics_, base::null_logger());
    server_ = std::make_unique<rpc::Server>(serving, proxy_->services(), proxy_->http_handler(),
                                            std::vector{&loop_.inner()}, base::null_logger());
    proxy_address_ = *server_->listen("127.0.0.1:0");
    client_ = *client::Client::open(loop_, {.endpoints = {proxy_address_}});
    connection_ = std::make_unique<rpc::GrpcConnection>(
        loop_.inner(), rpc::Dial::Target{{*rpc::numeric_address(proxy_address_)}}, "proxy",
        rpc::GrpcConnection::Limits(), rpc::GrpcConnection::Events());
    ASSERT_TRUE(run_until([&] { return connection_->takes_calls(); }));
  }
  // Makes a call without the retries of the client library.
  std::unique_ptr<RecordedStream> open(const rpc::GrpcConnection::Request& request) {
    auto stream = std::make_unique<RecordedStream>();
    stream->call = connection_->start(
        request, {[&to = *stream](const base::SharedBytes& bytes) {
                    to.responses.emplace_back(bytes.view());
                  },
                  [&to = *stream](const rpc::GrpcEnd& end) { to.end = end.status; }});
    return stream;
  }
  std::unique_ptr<RecordedStream> open_stream(const client::Method& method) {
    return open({.path = std::string(method.path), .is_stream = true});
  }
  // Returns false if the condition does not hold within ten seconds.
  bool run_until(const std::function<bool()>& is_met) {
    for (int i = 0; i < 5000 && !is_met(); ++i) run_for(std::chrono::milliseconds(2));
    return is_met();
  }
  void run_for(std::chrono::milliseconds time) { (void)loop_.run_for(time); }

  client::EventLoop loop_;
  client::testing::FakeEtcd etcd_{loop_};
  client::testing::FakeEtcd other_etcd_{loop_};
  std::string address_;  // This is the address of `etcd_`.
  std::string proxy_address_;
  client::Options cluster_{.endpoints = {}};
  ProbeTiming probes_;
  base::Metrics metrics_;
  std::unique_ptr<Members> members_;
  std::unique_ptr<GrpcProxy> proxy_;
  std::unique_ptr<rpc::Server> server_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<rpc::GrpcConnection> connection_;
};

}  // namespace etcd::proxy::testing
