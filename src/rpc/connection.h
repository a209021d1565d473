// Connection: one accepted socket. Its first bytes show which Protocol it speaks. From then on it
// carries bytes between the two and calls the protocol when time has passed.
//
// Owner: Connections, on one loop. Output is written once for each pass of the loop, in flush(),
// and only so much that other connections get their turn. Reading stops while the protocol wants no
// input, and while the client waits for its turn (turns.h). An idle connection holds no buffers.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "rpc/channel.h"
#include "rpc/output.h"
#include "rpc/protocol.h"
#include "rpc/server.h"
#include "rpc/shard.h"
#include "rpc/timer_wheel.h"

namespace etcd::rpc {

class Connections;

class Connection {
 public:
  Connection(Connections& owner, Shard& shard, std::unique_ptr<Channel> channel,
             std::shared_ptr<const Peer> peer, Serves serves);
  // Cancels its calls and closes the socket.
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Writes the output that has gathered. False once the connection should be destroyed.
  bool flush();
  // Ends the connection after its running calls.
  void drain();

 private:
  friend class Connections;

  // kLingering: all output was sent, and the client gets a moment to read it.
  enum class Stage : std::uint8_t { kOpen, kLingering, kDead };

  void on_ready(std::uint32_t events);
  void read_in_turn();
  void resume_reading();
  void read_some();
  void note_unread();
  void end_input();
  void receive(std::string_view bytes);
  void sniff(std::string_view bytes);
  bool is_one_too_many() const;
  void note_output();
  std::size_t unsent_bytes() const;
  void count_answers();
  void note_backlog();
  bool must_be_closed();
  std::chrono::nanoseconds time_without_progress();
  std::size_t reset_stalled_streams();
  bool must_postpone_output() const;
  void write_some();
  bool write_out(OutputBatch& batch);
  bool wants_output() const;
  void finish_output();
  void update_interest();
  bool wants_input() const;
  SocketState socket_state() const {
    return blocked_ != nullptr ? SocketState::kBlocked : SocketState::kFree;
  }

  void keep_time();
  void check_time();
  bool is_late();
  std::int64_t next_check_ns() const;

  Connections& owner_;
  Shard& shard_;
  std::unique_ptr<Channel> channel_;
  std::shared_ptr<const Peer> peer_;
  Serves serves_;
  Stage stage_ = Stage::kOpen;
  std::unique_ptr<Protocol> protocol_;    // null until the first bytes show which one it is
  std::string first_bytes_;               // until then
  std::unique_ptr<OutputBatch> blocked_;  // output that the socket did not take
  std::uint32_t interest_;                // epoll's events
  bool input_ended_ = false;              // the client has shut its side
  bool noted_ = false;                    // in the owner's list for flush()
  bool more_to_write_ = false;            // flush() left output for the next pass
  bool waits_to_read_ = false;            // resume_reading() is in the TurnQueue
  bool is_parked_ = false;                // Until that task runs, epoll reports no input.

  ClientCharge answers_{MemoryKind::kAnswers};
  bool is_behind_ = false;                // Some output waits.
  std::int64_t progress_ns_ = 0;          // When the client last took a part of it.
  std::size_t written_bytes_ = 0;         // Since progress_ns_.
  std::uint64_t acknowledged_bytes_ = 0;  // By the client's host, at the last look.

  Timer timer_;
  std::int64_t timer_at_ns_ = kNoDeadline;
  std::int64_t deadline_ns_;    // for the first bytes; while lingering, for the client to close
  Connection* next_ = nullptr;  // in the owner's list of all
  Connection* previous_ = nullptr;
};

// All connections of one loop. When the memory for answers has run out, it closes those that do not
// read theirs. Owner: the server. It lives on the loop's thread; it may also be created and
// destroyed while no loop runs.
class Connections {
 public:
  explicit Connections(std::shared_ptr<Shard> shard, std::function<void()> on_closed);
  ~Connections();
  Connections(const Connections&) = delete;
  Connections& operator=(const Connections&) = delete;

  void adopt(std::unique_ptr<Channel> channel, std::shared_ptr<const Peer> peer, Serves serves);
  // Drains all connections; new ones are closed at once.
  void drain();
  void close_all();
  bool empty() const { return first_ == nullptr; }

 private:
  friend class Connection;

  void flush();
  void read_unread();
  void watch_readers();
  void disconnect_stalled_readers();
  void destroy(Connection* connection);

  std::shared_ptr<Shard> shard_;
  std::function<void()> on_closed_;
  std::uint64_t flush_hook_;
  Connection* first_ = nullptr;
  std::vector<Connection*> noted_;     // have output
  std::vector<Connection*> flushing_;  // the part of noted_ that flush() is working on
  std::vector<Connection*> postponed_;  // have output that waits for the next pass
  std::vector<Connection*> unread_;    // have input that their descriptors don't show
  OutputBatch scratch_;
  std::vector<char> read_buffer_;
  bool draining_ = false;
  Timer readers_timer_{[this] { disconnect_stalled_readers(); }};  // It runs while any is behind.
};

}  // namespace etcd::rpc
