// StreamWriter: one of the streams that this member writes and a remote, which dialled it, reads. Messages wait as messages until the connection takes
// them, so that a remote that is slow or gone costs a bounded number of them, and nobody else anything.
#pragma once

#include <deque>
#include <optional>
#include <variant>

#include "peer/append_stream.h"
#include "peer/remote.h"
#include "rpc/tcp_options.h"

namespace etcd::peer {

class StreamWriter {
 public:
  StreamWriter(Shared& shared, Remote& remote, StreamKind kind);

  // There is a connection, and the remote's system answers on it. Once the way to it was cut, TCP tries again at ever
  // longer intervals: what is written then may come seconds after the way is back, while a new connection finds it at once.
  bool is_open();
  // The bytes that the remote's system has acknowledged, over all connections.
  std::uint64_t delivered_bytes();
  std::uint64_t attach(rpc::HttpBody body, int socket);
  void lost(std::uint64_t number);
  // Queues a message; false if it was dropped because too much waits.
  bool queue(raft::Message message);
  // Writes as much as the connection takes.
  void flush();
  // The connection takes more again.
  void writable();

 private:
  void heartbeat();
  void encode(const raft::Message& message, base::Rope& out);
  void drop_waiting();

  Shared& shared_;
  Remote& remote_;
  StreamKind kind_;
  std::optional<rpc::HttpBody> body_;
  std::uint64_t number_ = 0;  // of the connection
  int socket_ = -1;           // its own
  rpc::AnswerWatch answers_;
  std::uint64_t delivered_bytes_ = 0;
  std::uint64_t acknowledged_bytes_ = 0;  // Of this connection, at the last look.
  bool is_answered_ = true;   // by the remote's system, at the last look
  std::int64_t looked_ns_ = 0;
  bool blocked_ = false;      // it has enough for now
  AppendEncoder append_encoder_;
  std::deque<raft::Message> waiting_;
  std::size_t waiting_bytes_ = 0;
  rpc::Timer heartbeat_;
};

}  // namespace etcd::peer
