// JsonCall: one gRPC call whose messages are JSON: text in, text out. Between the client's end (HttpCall,
// WebSocketCall) and the server's own method.
//
// Owner: the client's end, on one loop's thread. Events may come from within any call here; they must not destroy it.
// Flow control both ways: text is turned into messages only as the method takes them, and on_hungry tells when there is
// room for more; after pause() messages wait at the method. Destroying it cancels the call.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/unique_function.h"
#include "gateway/json_parts.h"
#include "gateway/json_splitter.h"
#include "gateway/messages.h"
#include "gateway/routes.h"
#include "rpc/client_memory.h"
#include "rpc/local_call.h"
#include "rpc/status.h"

namespace etcd::gateway {

// Runs a client's job on a thread that has time for it.
using RunElsewhere = std::function<void(const rpc::Origin&, base::UniqueFunction<void()>)>;

struct JsonCallEvents {
  // A message of the method, as JSON without a line break.
  base::UniqueFunction<void(std::string json)> on_message = {};
  // If this is set, the large answer of a unary method comes here instead, in pieces of one text.
  base::UniqueFunction<void(std::string text)> on_piece = {};
  // Nothing follows.
  base::UniqueFunction<void(const rpc::GrpcStatus&)> on_end = {};
  // More text may be fed: what came is used up, but for the beginning of a message.
  base::UniqueFunction<void()> on_hungry = {};
};

class JsonCall {
 public:
  // `method` and `messages` must outlive it. Nothing happens before start().
  JsonCall(const rpc::LocalClient& client, const rpc::Method& method, const MethodMessages& messages,
           rpc::LocalCallHead head, JsonCallEvents events);

  // Of a unary or server-streaming method the first message makes the call, and no text an empty one; what follows is
  // passed over. A bidirectional call begins at once; text that is no message ends its input, as in etcd.
  void start();
  // Has `run`, which must outlive it, convert the pieces that are large themselves. Before start().
  void convert_elsewhere(const RunElsewhere& run) { run_elsewhere_ = &run; }
  void feed(std::string_view text);
  void end_input();
  // Text that is held here, at most one unfinished message once the call is hungry.
  std::size_t held_bytes() const { return splitter_.held_bytes(); }

  void pause();
  void resume();
  // The client has gone: no more events.
  void cancel();
  // The method was called; else its request could not be read.
  bool was_made() const { return was_made_; }

 private:
  void pump();
  void pump_later();
  bool take_message();
  void take_only_message();
  void make(std::string request);
  void finish_input();
  void end(const rpc::GrpcStatus& status);
  void on_message(base::Rope message);
  void convert_later();
  void drop_parts();
  void convert();
  void tell_piece(Result<std::string> text, bool is_last);

  const rpc::LocalClient client_;
  const MethodMessages& messages_;
  const bool is_bidi_;
  const bool is_unary_;
  JsonCallEvents events_;
  JsonSplitter splitter_;
  std::unique_ptr<rpc::LocalCall> call_;
  const RunElsewhere* run_elsewhere_ = nullptr;
  std::optional<JsonParts> parts_;  // While it is set, call_ is paused, so that its end waits.
  std::string gathered_;            // The pieces so far, without on_piece.
  rpc::ClientCharge charge_{rpc::MemoryKind::kAnswers};  // For those two.
  bool is_converting_ = false;                           // The next of parts_ is under way.
  bool is_paused_ = false;
  bool hungry_ = false;      // nothing whole is left of the text
  bool input_over_ = false;  // the method gets no more messages
  bool was_made_ = false;
  bool pumping_ = false;
  bool over_ = false;
  std::shared_ptr<bool> is_posted_ = std::make_shared<bool>(false);  // pump() is; shared with what may come too late
};

}  // namespace etcd::gateway
