// PageCall: one request for a page of a server.
//
// It asks over HTTP, which Go's etcd and metrics ports speak, too. If the port ends the connection
// without a response, as one that speaks only gRPC does, it asks again with etcdpp.Pages/Get. It
// does the same if a member without the JSON gateway refers it there.
//
// Owner: its maker, on the loop's thread. The events are those of rpc::HttpClientCall: each may
// destroy the call, and on_end is the last one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/go_text.h"
#include "rpc/grpc_connection.h"
#include "rpc/http_client.h"

namespace etcd::ctl {

class PageCall {
 public:
  struct Request {
    rpc::Dial::Target server;
    std::string authority;
    std::string target;
    std::string token;
    base::Duration timeout;  // It covers both attempts. 0 means none.
  };

  PageCall(rpc::Loop& loop, Request request, rpc::ClientEvents events);
  PageCall(const PageCall&) = delete;
  PageCall& operator=(const PageCall&) = delete;

  // It is empty until a TLS handshake has succeeded.
  const std::optional<tls::Certificate>& server_certificate() const {
    return http_->server_certificate();
  }

 private:
  void on_http_end(Status outcome);
  void connect_for_grpc();
  void start_grpc_call();
  void on_grpc_message(std::string_view message);
  void on_grpc_end(const rpc::GrpcStatus& status);
  void end(Status outcome);

  rpc::Loop& loop_;
  const Request request_;
  const std::int64_t begun_ns_;
  rpc::ClientEvents events_;
  bool has_head_ = false;
  bool is_referred_to_grpc_ = false;
  Error http_error_{Errc::kIo};
  rpc::Timer deadline_;
  std::unique_ptr<rpc::HttpClientCall> http_;
  std::unique_ptr<rpc::GrpcConnection> connection_;
  std::unique_ptr<rpc::GrpcCall> grpc_;
};

}  // namespace etcd::ctl
