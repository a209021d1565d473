// StreamReader: one of the streams that a remote writes and this member reads. Dials, again and again, for as long as it lives.
#pragma once

#include <memory>
#include <optional>
#include <variant>

#include "peer/append_stream.h"
#include "peer/message_stream.h"
#include "peer/remote.h"

namespace etcd::peer {

class StreamReader {
 public:
  StreamReader(Shared& shared, Remote& remote, StreamKind kind);

  // There was a cut. If the stream has been silent, too, it is dialled anew: TCP tries the old
  // connection again at ever longer intervals.
  void doubted();
  bool is_open() const { return incoming_ != nullptr && status_ == 200; }
  std::uint64_t received_bytes() const { return received_bytes_; }

 private:
  // A connection that brings messages.
  struct Incoming {
    std::unique_ptr<Call> call;
    std::variant<MessageDecoder, AppendDecoder> decoder;
  };

  void dial();
  std::int64_t real_ns() const;
  void on_head(int status, const rpc::Metadata& fields);
  void on_body(Incoming& from, std::string bytes);
  void on_end(const Incoming& ended, const Status& outcome);
  void lost(const Status& outcome);
  Error refused() const;

  Shared& shared_;
  Remote& remote_;
  StreamKind kind_;
  rpc::Timer again_;
  std::unique_ptr<Incoming> incoming_;
  std::unique_ptr<Incoming> doubted_;  // what the remote has written to it may still come
  std::int64_t dialled_ns_ = 0;
  std::int64_t heard_ns_ = 0;                // by real_ns()
  std::size_t url_ = 0;                      // which of the remote's
  std::optional<std::size_t> connected_to_;  // likewise, if the call before this one had a stream
  std::uint64_t received_bytes_ = 0;         // Over all connections.
  int status_ = 0;
  std::string remote_cluster_;
  std::string refusal_;  // the text of an answer other than 200
  std::vector<raft::Message> decoded_;
};

}  // namespace etcd::peer
