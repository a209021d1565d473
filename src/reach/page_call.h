// PageCall: one request for a page of the server that a client is connected to.
//
// It asks over HTTP, which Go's etcd and metrics ports speak, too. If the port ends the connection
// without a response, as one that speaks only gRPC does, it asks again with etcdpp.Pages/Get. It
// does the same if a member without the JSON gateway refers it there.
// It shares the client's token. If that is missing or has expired, it logs in and asks again.
//
// Owner: its maker, on the loop's thread. The events are those of rpc::HttpClientCall: each may
// destroy the call, and on_end is the last one.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/go_text.h"
#include "client/client.h"
#include "client/endpoint.h"
#include "rpc/fetch.h"
#include "rpc/grpc_connection.h"

namespace etcd::reach {

using Page = rpc::Fetched;

struct PageRequest {
  std::string target;
  base::Duration timeout = std::chrono::seconds(10);  // It covers all attempts. 0 means none.
  // A public page is first asked for without a token, because a login needs a quorum.
  bool is_public = false;
};

class PageCall {
 public:
  // `client` has one endpoint, and must outlive the call.
  PageCall(client::Client& client, PageRequest request, rpc::ClientEvents events);
  PageCall(const PageCall&) = delete;
  PageCall& operator=(const PageCall&) = delete;

  // Call it in on_head. It is empty without TLS.
  const std::optional<tls::Certificate>& server_certificate() const {
    return http_->server_certificate();
  }

 private:
  void ask_with_token();
  void ask();
  void on_head(int status, const rpc::Metadata& fields);
  void on_body(std::string bytes);
  void on_http_end(Status outcome);
  void connect_for_grpc();
  void start_grpc_call();
  void on_grpc_message(std::string_view message);
  void on_grpc_end(const rpc::GrpcStatus& status);
  void on_refusal(Page refusal);
  void end(Status outcome);

  client::Core& core_;
  const PageRequest request_;
  const client::Endpoint endpoint_;
  const std::int64_t until_ns_;  // 0 means no limit.
  rpc::ClientEvents events_;
  rpc::Dial::Target server_;
  std::string token_;  // It is sent with the current attempt.
  bool has_logged_in_ = false;
  bool has_head_ = false;
  bool is_referred_to_grpc_ = false;
  std::optional<Page> refusal_;  // It is held back, because a login may help.
  Error http_error_{Errc::kIo};
  rpc::Timer start_;
  rpc::Timer deadline_;
  std::unique_ptr<rpc::HttpClientCall> http_;
  std::unique_ptr<rpc::GrpcConnection> connection_;
  std::unique_ptr<rpc::GrpcCall> grpc_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace etcd::reach
