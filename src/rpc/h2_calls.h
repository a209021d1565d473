// H2Calls: the calls of one HTTP/2 connection. Turns the session's events into gRPC calls and HTTP
// requests, and answers into its frames.
//
// Owner: one connection, on its loop. Invariants: every H2Stream that is not over here has its
// Exchange in `user`; an exchange whose stream is gone has no link to it. Handlers are called from
// receive(), produce(), check_time() and the TurnQueue. Their answers come back through answer()
// and carry_out(), at any time between. H2Budget counts what requests and answers hold, and says
// when a request has to wait.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <string_view>

#include "base/unique_function.h"
#include "rpc/exchange.h"
#include "rpc/grpc_head.h"
#include "rpc/h2_budget.h"
#include "rpc/h2_session.h"
#include "rpc/protocol.h"
#include "rpc/service.h"
#include "rpc/shard.h"

namespace etcd::rpc {

class H2Calls final : public Protocol {
 public:
  // `shard` must outlive it. `on_output` is called when there may be something to produce. It is
  // called often and must not produce the output itself.
  H2Calls(Shard& shard, std::shared_ptr<const Peer> peer, bool with_http,
          base::UniqueFunction<void()> on_output);
  // Cancels all calls.
  ~H2Calls() override;
  H2Calls(const H2Calls&) = delete;
  H2Calls& operator=(const H2Calls&) = delete;

  void receive(std::string_view bytes) override;
  // HTTP/2 needs both directions: without input no window opens for the answers.
  bool end_input() override { return false; }
  void produce(OutputBatch& batch) override;
  bool wants_output() const override { return session_.wants_output(); }
  std::size_t unsent_bytes() const override { return session_.unsent_bytes(); }
  std::size_t answer_memory() const override {
    return std::max(session_.held_bytes(), budget_.small_bytes(session_.untold_streams()));
  }
  std::size_t reset_stalled_streams(std::chrono::nanoseconds time) override;
  // While the socket takes output, window updates must be read: without them answers can't leave.
  bool wants_input(SocketState socket) const override;
  bool is_over() const override { return session_.is_over(); }
  // Announces the end. Once the client knows of it, or after a while, new streams are refused.
  bool drain() override;

  std::int64_t next_check_ns(SocketState socket) const override;
  // Sends a keepalive ping, or finds that the client has not answered the last one. Requests that
  // wait for slow answers go on.
  bool check_time() override;

  // What the answers cost that wait for the socket or for the client's flow control.
  std::size_t queued_bytes() const { return budget_.queued_bytes(); }

  // Called by the shard and the exchanges: sends the answer of a handler, or does what it wants
  // done with a stream.
  void answer(UnaryExchange& exchange);
  void carry_out(StreamExchange& exchange, StreamOrders orders);
  // Messages of a streaming call that is linked here.
  void write(StreamExchange& exchange, MessageBatch messages);
  // The deadline of a call has passed.
  void expire(Exchange& exchange);

 private:
  void serve_events();
  void on(const H2Request& event);
  void on(const H2Data& event);
  void on(const H2End& event);
  void on(const H2Closed& event);
  void on(const H2Drained& event);
  void on(const H2Pong& event);

  // Time.
  void ping();
  bool check_keepalive();
  void refuse_new_streams();
  void look_later();
  void look_at_streams();

  // Requests.
  void open_grpc(H2Stream& stream);
  void open_unary(H2Stream& stream, const Method& method, const GrpcHead& head);
  void open_stream(H2Stream& stream, const Method& method, const GrpcHead& head);
  void open_http(H2Stream& stream);
  void fill(Exchange& exchange, H2Stream& stream, const Method* method, const GrpcHead& head);
  std::shared_ptr<StreamExchange> link_stream(ExchangeKind kind, H2Stream& stream);
  void unary_data(UnaryExchange& exchange, std::string_view bytes);
  void reserve(UnaryExchange& exchange);
  void admit_large(UnaryExchange& exchange);
  void stop_waiting_for_memory(UnaryExchange& exchange);
  bool keep_reservation(UnaryExchange& exchange);
  void unary_end(UnaryExchange& exchange);
  void take_turn(Exchange& exchange, std::size_t request_bytes);
  void dispatch_waiting(AnswerSize size);
  void wait_for_turn();
  void serve_backlog();
  bool has_backlog_in(std::size_t source) const;
  void serve_first_of(std::size_t source);
  void dispatch(Exchange& exchange);
  void dispatch_unary(UnaryExchange& exchange);
  void dispatch_stream(StreamExchange& exchange);
  void dispatch_http(StreamExchange& exchange);
  void server_stream_data(StreamExchange& exchange, std::string_view bytes);
  void server_stream_end(StreamExchange& exchange);
  void pump(StreamExchange& exchange);
  bool may_pump(StreamExchange& exchange);
  void pump_now(StreamExchange& exchange);
  bool pump_one(StreamExchange& exchange);
  void tell_half_close(StreamExchange& exchange);
  void http_data(StreamExchange& exchange, std::string_view bytes);
  void http_end(StreamExchange& exchange);
  bool hold(Exchange& exchange, std::size_t bytes);

  // Answers.
  void refuse(H2Stream& stream, const Refusal& refusal, std::string_view subtype);
  void begin_grpc(H2Stream& stream, std::string_view subtype);
  void write_message(H2Stream& stream, base::Rope message);
  void end_grpc(Exchange& exchange, bool begun, const GrpcStatus& status);
  void carry_out_grpc(StreamExchange& exchange, StreamOrders orders);
  void carry_out_http(StreamExchange& exchange, StreamOrders orders);
  void begin_http(StreamExchange& exchange, const HttpHead& head, bool alone);
  void fail(Exchange& exchange, const GrpcStatus& status);
  void give_up(Exchange& exchange, GrpcCode code);
  void detach(Exchange& exchange);

  Shard& shard_;
  std::shared_ptr<const Peer> peer_;
  const bool with_http_;
  base::UniqueFunction<void()> on_output_;
  H2Session session_;
  H2Budget budget_;
  std::list<std::shared_ptr<StreamExchange>> paused_;  // Their messages wait for the client's turn.
  std::size_t next_source_ = 0;                        // See serve_backlog().

  std::uint64_t pings_ = 0;
  std::uint64_t pongs_ = 0;
  std::uint64_t pongs_before_drain_ = 0;
  bool is_draining_ = false;
  const std::int64_t opened_ns_;
  std::int64_t read_ns_;
  std::int64_t ping_sent_ns_ = 0;    // 0: no ping is unanswered
  std::int64_t drain_until_ns_ = 0;  // when new streams are refused; 0: not draining, or refused
  std::int64_t look_ns_ = 0;         // when to look_at_streams(); 0: there is no need
};

}  // namespace etcd::rpc
