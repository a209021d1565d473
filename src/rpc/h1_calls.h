// H1Calls: the requests of one HTTP/1.x connection, one after the other.
//
// Owner: one connection, on its loop. Invariants: at most one request is with a handler. Pipelined
// requests wait as bytes until the client has read most of the earlier answers; when many bytes
// wait, the connection stops reading. After an answer with status 101 (Switching Protocols) the
// connection belongs to that request's handler until its end.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/unique_function.h"
#include "rpc/exchange.h"
#include "rpc/h1_parser.h"
#include "rpc/output.h"
#include "rpc/protocol.h"
#include "rpc/shard.h"

namespace etcd::rpc {

class H1Calls final : public Protocol {
 public:
  // `shard` must outlive it. `on_output` is called when there may be something to produce.
  H1Calls(Shard& shard, std::shared_ptr<const Peer> peer, base::UniqueFunction<void()> on_output);
  // Cancels the running request.
  ~H1Calls() override;
  H1Calls(const H1Calls&) = delete;
  H1Calls& operator=(const H1Calls&) = delete;

  void receive(std::string_view bytes) override;
  // Requests that came before the end are still answered.
  bool end_input() override;
  void produce(OutputBatch& batch) override;
  bool wants_output() const override { return !output_.empty(); }
  std::size_t unsent_bytes() const override { return output_.size(); }
  std::size_t answer_memory() const override { return output_.held_bytes(); }
  // True also after a refusal: a client may send its whole request before it reads the answer.
  bool wants_input(SocketState) const override {
    return !ticket_ && (input_.size() < kMaxWaitingInput || is_reading_head());
  }
  bool is_over() const override { return closing_ && exchange_ == nullptr && output_.empty(); }
  // Ends the connection after the running request.
  bool drain() override;

  // The client has a limited time to send a request, but it may read answers as slowly as it likes.
  std::int64_t next_check_ns(SocketState socket) const override;
  bool check_time() override;

  // Called by the exchange: does what the handler wants done with the answer.
  void carry_out(StreamExchange& exchange, StreamOrders orders);

 private:
  static constexpr std::size_t kMaxWaitingInput = 64 * 1024;
  // Above it no further request is begun.
  static constexpr std::size_t kMaxWaitingOutput = OutputBatch::kFullBytes;

  // All input that waits is then part of one head, and the parser limits its length.
  bool is_reading_head() const { return parser_ != nullptr && exchange_ == nullptr && !is_behind(); }
  bool is_behind() const { return output_.size() >= kMaxWaitingOutput; }
  void hold();
  void reserve_body();
  void admit_body();
  void release_body();
  void advance();
  bool has_turn();
  bool advance_once();
  bool start_request();
  bool start_streamed_request();
  bool hand_over(H1Request parsed, bool streams_body);
  void refuse(int status);
  void write_head(const StreamExchange& exchange, const HttpHead& head);
  void open_tunnel(const HttpHead& head);
  void pump_tunnel();
  void pump_body();
  void abandon_body();
  void write_piece(base::Rope piece);
  void finish_request();

  Shard& shard_;
  std::shared_ptr<const Peer> peer_;
  base::UniqueFunction<void()> on_output_;
  std::unique_ptr<H1Parser> parser_;  // while a request is being read
  std::string input_;                 // not parsed; while advance() runs, parsed up to read_
  std::size_t read_ = 0;
  // A body that is longer than Options::stream_window_bytes is read once its memory is reserved.
  std::optional<MemoryQueue::Ticket> ticket_;  // while it waits for that
  bool is_admitted_ = false;
  std::int64_t admitted_ns_ = 0;
  ClientCharge reserved_{MemoryKind::kLargeRequests};
  std::size_t running_bytes_ = 0;  // the body of the request that a handler has
  std::size_t held_bytes_ = 0;     // of all requests, without the reservation
  ClientCharge charge_{MemoryKind::kRequests};
  OutputQueue output_;
  std::shared_ptr<StreamExchange> exchange_;  // the running request
  std::int64_t waiting_since_ns_;
  bool is_http11_ = true;   // the running request's version
  bool keep_alive_ = true;  // the connection goes on after the running request
  bool chunked_ = false;    // the answer's body is sent in chunks
  bool bodiless_ = false;   // the answer has no body: HEAD, 204, 304
  bool continued_ = false;  // "100 Continue" was sent
  bool tunnel_ = false;     // the connection speaks another protocol now
  bool body_open_ = false;  // the handler gets the request's body as it comes, and more will come
  bool input_ended_ = false;
  bool pumping_ = false;
  bool advancing_ = false;
  bool closing_ = false;
};

}  // namespace etcd::rpc
