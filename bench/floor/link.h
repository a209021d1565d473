// Link: one end of a TLS connection that carries the floor's messages.
//
// Owner: one event loop. Any error exits the process, since a benchmark cannot continue after it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "rpc/loop.h"
#include "tls/session.h"

namespace etcd::bench {

enum class Kind : std::uint8_t {
  kRead,
  kReadAnswer,
  kWrite,
  kWriteAnswer,
  kEvent,
  kReadIndex,
  kReadIndexAnswer,
  kHeartbeat,
  kHeartbeatAnswer,
  kProposal,
  kAppend,
  kAppendAnswer,
  kCommit,
  kCommitAnswer,
};

// The head of a message. Filler bytes follow it, up to the size that etcd's message has.
struct Message {
  Kind kind = Kind::kRead;
  std::uint64_t number = 0;  // The update, or the log index in kAppendAnswer and kCommit.
};

std::size_t size_of(Kind kind);

class Link {
 public:
  using Receiver = std::function<void(Link& from, Message message)>;

  // `session` has finished its handshake on `socket`, which does not block.
  Link(rpc::Loop& loop, int socket, std::unique_ptr<tls::Session> session, Receiver receiver);

  // Queues the message. It leaves with flush(), or at the end of the loop's pass.
  void send(Message message);
  void flush();

 private:
  void receive();

  rpc::Loop& loop_;
  std::unique_ptr<tls::Session> session_;
  Receiver receiver_;
  std::string input_;
  std::string output_;
};

}  // namespace etcd::bench
