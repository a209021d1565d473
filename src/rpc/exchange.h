// Exchange: one request and its answer, from the arrival of the header until the last handle is
// gone. Only rpc itself uses it.
//
// A UnaryExchange is pooled and has one owner at a time: its loop, then the handler's UnaryCall,
// then (with the answer in it) its loop again. A StreamExchange is shared by its loop and the
// handles of a StreamCall, HttpBody or HttpResponder. Handles add their orders under a mutex, and
// the loop carries them out. Both kinds may outlive their stream, connection and server: then
// `link` is empty, and later orders are dropped.
//
// Fields marked (loop) belong to the loop's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "rpc/call.h"
#include "rpc/client_memory.h"
#include "rpc/http.h"
#include "rpc/message_reader.h"
#include "rpc/status.h"
#include "rpc/timer_wheel.h"
#include "rpc/unread_bytes.h"

namespace etcd::rpc {

class Shard;
class H2Calls;
class H1Calls;
class LocalCall;
class H2Stream;

enum class ExchangeKind : std::uint8_t { kUnary, kStream, kHttp };

struct Exchange {
  Exchange(ExchangeKind of_kind, std::shared_ptr<Shard> of_shard) : kind(of_kind), shard(std::move(of_shard)) {}

  const ExchangeKind kind;
  const std::shared_ptr<Shard> shard;
  CallInfo info;  // written before the handler is called, then only read
  std::atomic<bool> cancelled = false;
  std::string content_subtype;  // (loop) of the request's content-type; the answer gets the same
  MessageReader reader;         // (loop)
  Timer deadline;               // (loop)
  H2Stream* stream = nullptr;   // (loop) of HTTP/2; null once the exchange is over
  bool handed_out = false;      // (loop) a handler has it
  std::size_t held_bytes = 0;   // (loop) of its request, as counted by H2Budget; 0: not counted
  bool is_guaranteed = false;   // (loop) See H2Budget::kGuaranteedCalls.
  // (loop) The size of the last request that was counted in the client's account.
  std::optional<std::size_t> counted_bytes = {};
  // (loop) While it waits in H2Budget to be handed out.
  std::optional<std::list<Exchange*>::iterator> place_in_line = {};
};

class UnaryExchange : public Exchange {
 public:
  explicit UnaryExchange(std::shared_ptr<Shard> of_shard) : Exchange(ExchangeKind::kUnary, std::move(of_shard)) {}

  // These belong to the present owner of the exchange.
  base::SharedBytes request;
  GrpcStatus status;
  base::Rope response;
  base::RequestProgress progress;
  UnaryExchange* next = nullptr;  // in its shard's inbox

  H2Calls* calls = nullptr;                // (loop)
  LocalCall* local = nullptr;  // (loop) of a call within the process, which has no stream
  base::UniqueFunction<void()> on_cancel;  // (loop)

  // (loop) These concern a request that is longer than the stream's window.
  std::optional<MemoryQueue::Ticket> ticket;  // While it waits for its reservation.
  bool is_admitted = false;                   // The client may send all of it.
  std::int64_t admitted_ns = 0;
  ClientCharge reserved{MemoryKind::kLargeRequests};
  // (loop) The request of a canceled call, while its handler still has it.
  ClientCharge abandoned{MemoryKind::kRequests};
};

// Status and fields of an HTTP answer, and the length of its body if that is known.
struct HttpHead {
  int status = 200;
  HttpFields fields;
  std::optional<std::size_t> length;
};

// The orders of the handles. They are carried out in this order: credit, head, messages, end.
struct StreamOrders {
  std::uint64_t credit = 0;
  std::optional<HttpHead> head;
  std::vector<base::Rope> messages;
  std::optional<GrpcStatus> end;  // HTTP: kOk ends the body, other codes interrupt it
};

class StreamExchange : public Exchange, public std::enable_shared_from_this<StreamExchange> {
 public:
  StreamExchange(ExchangeKind of_kind, std::shared_ptr<Shard> of_shard) : Exchange(of_kind, std::move(of_shard)) {}

  // Any thread; false if the exchange has ended or the queue is over its high-water mark.
  bool send(base::Rope bytes);
  // (loop)
  bool send(MessageBatch messages);
  void begin(HttpHead head);
  // Head, body and end in one.
  void respond(HttpHead head, base::Rope body);
  void grant(std::uint32_t messages);
  void end(GrpcStatus status);
  // The last handle is gone.
  void abandon();
  std::size_t queued_bytes() const { return queued_.load(std::memory_order_relaxed); }
  // Returns false if `bytes` of queued output are above the high-water mark.
  bool may_queue(std::size_t bytes) const;

  // (loop) Called from within an event or the handler. Has no effect if the exchange is over.
  void set_events(StreamEvents events);
  // (loop) Carries out the orders. Called by the shard, and by the functions above on the loop.
  void carry_out();
  // (loop) `bytes` have left for the socket.
  void drained(std::size_t bytes);
  // (loop) The client will send no more. Notifies the handler once, if it has set its events; call
  // this again whenever the handler asks for messages. The caller keeps the exchange alive.
  void tell_half_close();
  // (loop) The exchange is over: cuts the links and drops the callbacks.
  void over();
  // (loop) As over(), because the client is gone. Calls on_cancel unless a handle has already ended
  // the exchange.
  void cancel();

  // The following belong to the loop.

  // Never null, and not replaced while one of the events runs.
  std::unique_ptr<StreamEvents> events = std::make_unique<StreamEvents>();
  std::variant<std::monostate, H2Calls*, H1Calls*, LocalCall*> link;
  std::shared_ptr<StreamExchange> self;  // keeps it while linked
  UnreadBytes unread;                    // bytes that came without credit; an HTTP request's body
  std::uint64_t credit = 0;              // messages that the handler still wants
  base::SharedBytes request;             // the one message of a server stream
  std::uint64_t received = 0;            // messages so far
  bool begun = false;                    // the answer's header was sent
  bool client_ended = false;
  bool pumping = false;
  bool waits_for_turn = false;  // Messages have arrived, but the client's turn was over.
  bool answers_head = false;  // HTTP: a HEAD request, whose body is not sent

 private:
  template <typename Change>
  bool order(Change&& change);

  bool told_half_close_ = false;  // (loop)
  std::mutex mutex_;
  StreamOrders orders_;      // under mutex_
  bool scheduled_ = false;   // under mutex_
  bool closed_ = false;      // under mutex_: ended by a handle, or over
  bool head_given_ = false;  // under mutex_
  std::atomic<std::size_t> queued_ = 0;
  std::atomic<bool> wants_writable_ = false;
};

// Shared by all copies of a handle. The exchange is abandoned when the last copy is destroyed.
class StreamHandle {
 public:
  explicit StreamHandle(std::shared_ptr<StreamExchange> exchange) : exchange_(std::move(exchange)) {}
  ~StreamHandle() { exchange_->abandon(); }
  StreamHandle(const StreamHandle&) = delete;
  StreamHandle& operator=(const StreamHandle&) = delete;

  StreamExchange& operator*() const { return *exchange_; }
  StreamExchange* operator->() const { return exchange_.get(); }
  static StreamCall call_of(std::shared_ptr<StreamExchange> exchange) {
    return StreamCall(std::make_shared<StreamHandle>(std::move(exchange)));
  }

 private:
  std::shared_ptr<StreamExchange> exchange_;
};

}  // namespace etcd::rpc
