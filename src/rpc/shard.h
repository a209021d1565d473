// Shard: one loop's part of a server. What handlers' answers come back to, from any thread, and what the loop's
// connections share.
//
// Owner: the Server, and every exchange that a handle still holds. The loop's thread uses everything; give_back,
// schedule, post and runs_here are for any thread, also after close(). Invariant: after close() nothing touches the loop, and
// answers that come in are destroyed.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/log.h"
#include "rpc/accounts.h"
#include "rpc/call_slots.h"
#include "rpc/client_memory.h"
#include "rpc/counters.h"
#include "rpc/exchange.h"
#include "rpc/h2_session.h"
#include "rpc/http.h"
#include "rpc/loop.h"
#include "rpc/options.h"
#include "rpc/service.h"
#include "rpc/turns.h"

namespace etcd::rpc {

// Local calls of server streams (AnswerSize::kStream) that run at once: as many as on one connection.
inline constexpr std::uint32_t kMaxLocalStreams = 64;

// What all shards of a server share. Must outlive the server.
struct ServerParts {
  Options options;
  const ServiceTable& services;
  HttpHandler http;
  base::Logger& logger;
  // Of local calls, across all loops.
  std::unique_ptr<CallSlots> slots = std::make_unique<CallSlots>(options.max_concurrent_streams);
  std::unique_ptr<CallSlots> stream_slots = std::make_unique<CallSlots>(std::min(options.max_concurrent_streams, kMaxLocalStreams));
};

class Shard : public std::enable_shared_from_this<Shard> {
 public:
  // `loop` must outlive close().
  Shard(std::shared_ptr<const ServerParts> parts, Loop& loop);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // Any thread.
  bool runs_here() const { return runner_->load(std::memory_order_relaxed) == std::this_thread::get_id() && !closed_; }
  // An exchange that was answered.
  void give_back(UnaryExchange* exchange);
  // A stream that has orders to carry out.
  void schedule(std::shared_ptr<StreamExchange> stream);
  // Runs `task` on the loop, unless the shard is closed by then.
  void post(base::UniqueFunction<void()> task);
  void add_to(Counters& sum) const;
  void add_to(ClientsUsage& sum) const;

  // The loop's thread from here on.
  const Options& options() const { return parts_->options; }
  const ServiceTable& services() const { return parts_->services; }
  const HttpHandler& http() const { return parts_->http; }
  CallSlots& slots(const Method& method) const { return method.answers == AnswerSize::kStream ? *parts_->stream_slots : *parts_->slots; }
  base::Logger& logger() const { return parts_->logger; }
  Loop& loop() { return loop_; }
  std::int64_t now_ns() const { return loop_.now_ns(); }

  std::uint64_t next_serial() { return ++calls_; }
  UnaryExchange* take_unary();
  void recycle(UnaryExchange* exchange);
  // Destroys it at the end of the pass: it may be what is running.
  void destroy_later(std::unique_ptr<StreamEvents> events) { discarded_.push_back(std::move(events)); }
  void end_pass();

  // Adds a connection to the account of the client that its certificate and address name.
  std::shared_ptr<TurnQueue> connect_client(const Peer& peer);
  void disconnect_client(TurnQueue& connection);
  // See UnaryCall::set_client_name().
  void set_client_name(Exchange& exchange, std::string_view name);
  // Returns the origin of local calls that no connection has caused.
  Origin own_origin();
  bool has_one_client() const { return turns_.has_one_client(); }

  H2StreamPool& h2_streams() { return h2_streams_; }
  base::MemoryBudget& memory() const { return *parts_->options.memory; }
  // Large requests wait here until their memory is reserved.
  MemoryQueue& large_requests() { return large_requests_; }
  // Returns `usual` bytes, or fewer while answers are under pressure. Any thread.
  std::size_t queue_limit(std::size_t usual) const {
    if (!memory().is_under_pressure(MemoryKind::kAnswers)) return usual;
    return std::min(usual, kShortQueueBytes);
  }
  // RFC 9110's Date, made once a second.
  const std::string& http_date();

  void count_started(const Method& method);
  void count_received(Exchange& exchange, std::size_t bytes);
  void count_sent(const CallInfo& info, std::size_t bytes, std::uint32_t messages = 1);
  void count_handled(const CallInfo& info, const GrpcStatus& status);
  void count_connection(bool opened);

  // No loop runs, or this is its thread. Connections must be gone.
  void close();

 private:
  struct Cell;

  void drain_inbox();
  void post_drain();
  void settle(UnaryExchange* exchange);
  std::chrono::nanoseconds pass_time() const { return std::chrono::nanoseconds(now_ns()); }
  std::shared_ptr<Account> enter(Client client, const Peer* peer);
  void set_turn_length();

  std::shared_ptr<const ServerParts> parts_;
  Loop& loop_;
  Loop::Runner runner_;
  Accounts accounts_;
  Turns turns_;
  std::shared_ptr<TurnQueue> own_turns_;  // null until own_origin() is called
  H2StreamPool h2_streams_;
  MemoryQueue large_requests_{loop_, MemoryKind::kLargeRequests};
  std::uint64_t calls_ = 0;
  std::vector<UnaryExchange*> free_;
  std::vector<std::unique_ptr<StreamEvents>> discarded_;
  std::vector<std::unique_ptr<StreamEvents>> discarding_;  // end_pass() is at them
  std::unique_ptr<Cell[]> cells_;  // by Method::index
  std::atomic<std::uint64_t> connections_open_ = 0;
  std::atomic<std::uint64_t> connections_accepted_ = 0;
  std::atomic<std::uint64_t> bytes_received_ = 0;
  std::atomic<std::uint64_t> bytes_sent_ = 0;
  std::string date_;
  std::int64_t date_second_ = -1;

  std::atomic<bool> closed_ = false;  // written under mutex_
  std::mutex mutex_;
  UnaryExchange* first_ = nullptr;                        // under mutex_
  UnaryExchange* last_ = nullptr;                         // under mutex_
  std::vector<std::shared_ptr<StreamExchange>> streams_;  // under mutex_
  bool drain_posted_ = false;                             // under mutex_
};

}  // namespace etcd::rpc
