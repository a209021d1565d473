// GrpcConnection: the client's end of one HTTP/2 connection: gRPC calls of any kind to a server,
// many at once.
//
// Owner: its maker, on the loop's thread; nothing blocks. It connects at once. on_ready comes when
// the server has shown that it speaks HTTP/2, on_closed once at the end, after all calls have
// ended. Events never come from within a call of the owner, and each may destroy the connection or
// a call. Messages are handed on as they arrive: a handler that takes its time holds the server up.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/dial.h"
#include "rpc/loop.h"
#include "rpc/options.h"
#include "rpc/status.h"

namespace etcd::rpc {

// How a call ended. `was_processed` is false if the server has certainly not begun with it: then it
// may be sent again.
struct GrpcEnd {
  GrpcStatus status;
  bool was_processed = true;
};

struct GrpcCallEvents {
  base::UniqueFunction<void(base::SharedBytes message)> on_message = {};
  base::UniqueFunction<void(GrpcEnd end)> on_end = {};  // once, the last event
};

// One call. Destroying it cancels what is not over.
class GrpcCall {
 public:
  struct State;
  explicit GrpcCall(std::shared_ptr<State> state) : state_(std::move(state)) {}
  ~GrpcCall();
  GrpcCall(const GrpcCall&) = delete;
  GrpcCall& operator=(const GrpcCall&) = delete;

  // Another message of a client's stream.
  void send(std::string_view message);
  void end_input();
  // While answers are held up, no more of them come than what is on its way: a window's worth.
  void hold_answers(bool held_up);

 private:
  std::shared_ptr<State> state_;
};

class GrpcConnection {
 public:
  struct Limits {
    std::int64_t connect_ns = 20 * kSecond;  // until on_ready
    std::int64_t ping_after_ns = 0;          // of silence while calls are under way; 0: no pings
    std::int64_t ping_timeout_ns = 20 * kSecond;
    std::size_t max_answer_bytes = 2'147'483'647;  // of one message
  };
  struct Events {
    base::UniqueFunction<void()> on_ready = {};
    // The codes of Dial; kTruncated if the server hangs up before its preface.
    base::UniqueFunction<void(Error)> on_closed = {};
  };
  struct Request {
    std::string path;  // "/etcdserverpb.KV/Range"
    std::vector<std::pair<std::string, std::string>> metadata = {};
    std::int64_t limit_ns =
        0;  // what the server is told; the caller keeps the time itself. 0: none
    std::string message = {};
    bool is_stream = false;  // more messages follow
  };

  // `authority` is what the server is called: "localhost:2379".
  GrpcConnection(Loop& loop, Dial::Target target, std::string authority, const Limits& limits,
                 Events events);
  ~GrpcConnection();
  GrpcConnection(const GrpcConnection&) = delete;
  GrpcConnection& operator=(const GrpcConnection&) = delete;

  // False before on_ready, and once the server leaves or a billion calls have used up the numbers.
  bool takes_calls() const;
  // Only while takes_calls().
  std::unique_ptr<GrpcCall> start(const Request& request, GrpcCallEvents events);

  // The counts of output show progress on a slow link. With TLS, they are approximate.
  struct Traffic {
    std::int64_t heard_ns = 0;  // The last byte arrived then, or a call ended an idle period.
    std::int64_t queued_bytes = 0;
    std::int64_t delivered_bytes = 0;  // The server's host has acknowledged these.
  };
  // Call it only while takes_calls().
  Traffic traffic() const;

 private:
  friend class GrpcCall;
  class Http2;

  std::shared_ptr<Http2> http2_;  // lives on while events are given out
};

}  // namespace etcd::rpc
