// WatchStream: one client's Watch stream, which behaves like a stream to a member.
//
// Progress: the answer to a progress request promises that the client has had all events up to its
// revision and none after it, on every watch of the stream. But the watches have different sources.
// So the stream first asks each source for its progress, and takes the highest revision as the
// target. It then defers all later events until every source has reached the target.
//
// Slow clients: if too much output is queued, the watches are paused. If their sources still
// deliver too much, or if the client has no free memory for answers, the watches leave them. They
// resume when the client has read the output, so it misses nothing and the queue stays bounded.
//
// Owner: the events of its call, on the proxy's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "client/messages.h"
#include "proxy/caller.h"
#include "proxy/shared_watches.h"
#include "proxy/timing.h"
#include "rpc/call.h"

namespace etcd::proxy {

class WatchStream : public std::enable_shared_from_this<WatchStream> {
 public:
  // `loop` and `shared` must outlive it.
  WatchStream(rpc::Loop& loop, SharedWatches& shared, rpc::StreamCall call);
  ~WatchStream();
  WatchStream(const WatchStream&) = delete;
  WatchStream& operator=(const WatchStream&) = delete;

  // Call it from the handler of the call.
  void start();

 private:
  struct Watch;
  struct ProgressTarget {
    client::ResponseHeader header;
    Time set_at;
    std::vector<base::Rope> deferred = {};
    std::size_t deferred_bytes = 0;
  };

  void read_next();
  void on_request(const base::SharedBytes& bytes);
  bool has_memory_for(const client::WatchCreateRequest& request) const;
  void refuse_for_lack_of_memory();
  void create(client::WatchCreateRequest request);
  void on_created(client::WatchResponse response);
  void cancel(std::int64_t id);
  void on_canceled(Watch& watch, client::WatchResponse response);
  void on_events(const Watch& watch, const EventBatch& batch, std::int64_t first_revision);
  void on_notification(const Watch& watch, const client::ResponseHeader& header);
  void note_header(const client::ResponseHeader& header);
  std::vector<Watch*> active_watches() const;

  void request_progress();
  void check_progress_soon();
  void check_progress();
  void retry_progress();
  void finish_progress();
  void drop_target();
  void defer(base::Rope response);

  void send_in_order(const client::WatchResponse& response);
  void send(base::Rope response);
  void detach_watches();
  void on_writable();

  rpc::Loop& loop_;
  SharedWatches& shared_;
  rpc::StreamCall call_;
  const Caller caller_;
  std::unique_ptr<Watch> creating_;  // No request is read until the member has answered for it.
  std::map<std::int64_t, std::unique_ptr<Watch>> watches_;
  std::int64_t next_id_ = 0;
  client::ResponseHeader newest_;  // This header has the highest revision so far.

  bool is_progress_requested_ = false;
  bool is_progress_requested_again_ = false;
  bool is_check_posted_ = false;
  std::optional<ProgressTarget> target_;
  rpc::Timer progress_timer_{[this] { retry_progress(); }};

  bool is_full_ = false;
  bool is_read_due_ = false;
  bool is_paused_ = false;
  bool is_detached_ = false;
};

}  // namespace etcd::proxy
