// HttpClientCall: one HTTP/1.1 request to another server, and its response - both may be streams without end. It has a connection to itself: a new one, or
// one that a request before it has left.
//
// Owner: whoever made it, on the loop's thread; begins at once and ends with exactly one on_end, unless it is destroyed before: that breaks the
// connection off. Events come on the loop's thread, never from within a call of the owner; each may destroy the call. Nothing blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/channel.h"
#include "rpc/dialing.h"
#include "rpc/h1_response_parser.h"
#include "rpc/http.h"
#include "rpc/loop.h"
#include "rpc/metadata.h"
#include "rpc/options.h"
#include "rpc/output.h"
#include "rpc/socket_address.h"
#include "tls/context.h"

namespace etcd::rpc {

struct ClientRequest {
  std::string method = "GET";
  std::string target = {};  // "/raft/probing"
  std::string host = {};    // for the Host field
  HttpFields fields = {};
  base::Rope body = {};
  bool streams_body = false;  // more body follows with write() and end_body()
  std::shared_ptr<tls::Context> tls = {};  // none: in the clear; else the server must have a certificate for `host`
  std::optional<SocketAddress> from = {};  // of this machine; none: the system's choice
  std::unique_ptr<Channel> connection = {};  // as on_idle gave it, of a request to the same server; none: a new one
  // With a proxy, the call's `servers` are its addresses. TLS goes through a tunnel; a request
  // without TLS is sent to the proxy itself, unless it wants a tunnel.
  std::optional<ForwardProxy> proxy = {};
  bool wants_tunnel = false;
};

struct ClientLimits {
  std::int64_t connect_ns = 2 * kSecond;
  std::int64_t handshake_ns = 10 * kSecond;  // after that, for TLS
  std::int64_t head_ns = 0;     // until the response begins; 0: no limit
  std::int64_t silence_ns = 0;  // for which the server may send nothing while the call is under
                                // way, except within head_ns; 0: for ever
  std::int64_t total_ns = 0;    // for all of it; 0: none
};

struct ClientEvents {
  base::UniqueFunction<void(int status, const Metadata& fields)> on_head = {};
  base::UniqueFunction<void(std::string bytes)> on_body = {};
  // Less than a low-water mark of the request's body waits, after a write() that returned false.
  base::UniqueFunction<void()> on_writable = {};
  // The response is complete, and its connection good for another request; before on_end. Empty: the connection ends with the response.
  base::UniqueFunction<void(std::unique_ptr<Channel>)> on_idle = {};
  // The response is complete, or there will be none: kRefused, kIo, kTimeout, kInvalid for what is no HTTP.
  base::UniqueFunction<void(Status)> on_end = {};
};

class HttpClientCall {
 public:
  // `servers`: the addresses of one host, the best one first; they don't matter if the request has a connection.
  HttpClientCall(Loop& loop, std::vector<SocketAddress> servers, ClientRequest request, const ClientLimits& limits,
                 ClientEvents events);
  ~HttpClientCall();
  HttpClientCall(const HttpClientCall&) = delete;
  HttpClientCall& operator=(const HttpClientCall&) = delete;

  // Queues the body's next bytes; false when much is queued (they were taken all the same).
  bool write(base::Rope bytes);
  void end_body();
  // The address that was reached; none before that.
  const std::optional<SocketAddress>& server() const { return server_; }
  // It is empty until a TLS handshake has succeeded.
  const std::optional<tls::Certificate>& server_certificate() const { return server_certificate_; }
  // The bytes of the request that the server's system has not acknowledged yet. Unlike the bytes
  // that were written to the socket, this follows the progress of an upload on a slow link.
  std::size_t unacknowledged_bytes() const;

 private:
  void connect(std::vector<SocketAddress> servers, ClientRequest& request);
  void on_reached(Dialing::Reached reached, const std::string& host, const std::shared_ptr<tls::Context>& tls);
  void use(std::unique_ptr<Channel> channel);
  void queue_head(ClientRequest request);
  void on_ready(std::uint32_t events);
  bool finish_connecting();
  bool finish_handshake();
  void write_out();
  void read_in();
  void parse(std::string_view bytes);
  bool tell_head();
  bool tell_body();
  void check_time();
  void complete();
  void end(Status outcome);
  void watch(std::uint32_t interest);

  Loop& loop_;
  ClientLimits limits_;
  ClientEvents events_;
  std::unique_ptr<Dialing> dialing_;  // until the host is reached
  std::optional<SocketAddress> server_;
  std::optional<tls::Certificate> server_certificate_;
  std::unique_ptr<Channel> channel_;  // from then on, until the call has ended
  tls::Session* session_ = nullptr;   // channel_'s, until its handshake is done
  std::shared_ptr<tls::Context> tls_;  // The session's.
  std::string server_name_;
  Timer timer_;
  bool connected_ = false;  // and ready to be written to
  std::int64_t reached_ns_ = 0;  // when the connection was there; 0: not yet
  std::int64_t ready_ns_ = 0;    // when it could be written to
  bool head_told_ = false;
  bool streams_body_ = false;
  bool wants_writable_ = false;
  std::uint32_t interest_ = 0;
  std::int64_t begun_ns_;
  std::int64_t heard_ns_;
  OutputQueue queue_;
  OutputBatch batch_;
  H1ResponseParser parser_;
  std::string input_;  // an unfinished head, or head of a chunk
  std::vector<char> buffer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // false once destroyed; for events that destroy the call
};

}  // namespace etcd::rpc
