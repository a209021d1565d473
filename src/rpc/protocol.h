// Protocol: the version of HTTP that one connection speaks. Bytes in, bytes out; no socket and no
// timer.
//
// Owner: Connection, on its loop. H1Calls and H2Calls implement it. After each call that may cause
// output the owner looks for it; output that comes at another time, such as an answer from another
// thread, is announced through the callback given to their constructors.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>

#include "rpc/call.h"
#include "rpc/output.h"

namespace etcd::rpc {

// kBlocked: earlier output still waits for the client to read it.
enum class SocketState : std::uint8_t { kFree, kBlocked };

class Protocol {
 public:
  // Adds the connection to its client's account in `shard`, which must outlive it.
  Protocol(Shard& shard, const Peer& peer);
  virtual ~Protocol();
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;

  TurnQueue& turns() const { return *turns_; }
  // True while requests that were read wait for the client's turn.
  bool has_backlog() const { return has_backlog_; }

  virtual void receive(std::string_view bytes) = 0;
  // The client will send no more. False if its requests cannot be answered any more.
  virtual bool end_input() = 0;
  // Adds output to `batch` until the batch is full or no output is left.
  virtual void produce(OutputBatch& batch) = 0;
  virtual bool wants_output() const = 0;
  // Returns the bytes of answers that are not produced yet, and the memory that they take.
  virtual std::size_t unsent_bytes() const = 0;
  virtual std::size_t answer_memory() const = 0;
  // Resets the streams whose client has let no byte of their answers pass for `time`, although the
  // connection works. Returns their number. The time counts from an earlier call.
  virtual std::size_t reset_stalled_streams(std::chrono::nanoseconds /*time*/) { return 0; }
  // False while nothing more should be read, because too much waits already.
  virtual bool wants_input(SocketState socket) const = 0;
  // Nothing more will be sent or received.
  virtual bool is_over() const = 0;
  // Lets running requests end and accepts no others. False if the connection can be closed at once.
  virtual bool drain() = 0;

  // When to call check_time(), monotonic; kNoDeadline: not in this state.
  virtual std::int64_t next_check_ns(SocketState socket) const = 0;
  // False if the client has been silent for too long.
  virtual bool check_time() = 0;

 protected:
  Origin origin() const;

  bool has_backlog_ = false;

 private:
  Shard& home_;
  const std::shared_ptr<TurnQueue> turns_;
};

// `by_ns` after `from_ns`; kNoDeadline if the clock never shows that time.
inline std::int64_t later(std::int64_t from_ns, std::int64_t by_ns) {
  return by_ns > kNoDeadline - from_ns ? kNoDeadline : from_ns + by_ns;
}

}  // namespace etcd::rpc
