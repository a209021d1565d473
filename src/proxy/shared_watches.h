// SharedWatches: feeds all watchers of the same keys and options from one watch at the cluster.
//
// A watch at the cluster is called a source. Each watcher starts with a source of its own, so the
// member checks its permissions and its start revision and words any refusal. Once a source has
// caught up with the member, its watchers move to the source that the others share.
//
// An interrupted source resumes after the last revision that it has delivered. Invariant: each
// watcher gets every event from its `next_revision` on, once and in order, or is canceled.
//
// Owner: the WatchService, on its loop. It has no clock and no connection of its own.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "client/messages.h"
#include "proxy/caller.h"
#include "proxy/upstream_call.h"
#include "proxy/watch_message.h"

namespace etcd::proxy {

// Watchers with equal keys get equal responses from a member.
struct WatchKey {
  std::string request;  // This is the encoded WatchRequest without start revision and id.
  Caller caller = {};
  friend auto operator<=>(const WatchKey&, const WatchKey&) = default;
};

class SharedWatches {
  struct Source;

 public:
  // Each callback may add and remove any watchers.
  class Watcher {
   public:
    virtual ~Watcher() = default;
    // The member has created the watch, or refused it (`canceled`), which removes the watcher.
    virtual void on_created(const client::WatchResponse& response) = 0;
    // The events of the batch from `first_revision` on are new to this watcher.
    virtual void on_events(const EventBatch& batch, std::int64_t first_revision) = 0;
    // The member has sent a progress notification for this watch.
    virtual void on_notification(const client::ResponseHeader& header) = 0;
    // The member has answered request_progress().
    virtual void on_progress(const client::ResponseHeader& header) = 0;
    // The member has canceled the watch, usually after a compaction. The watcher is removed.
    virtual void on_canceled(const client::WatchResponse& response) = 0;
    // The watch can't continue, and the client's stream should end. The watcher is removed.
    virtual void on_failure(const rpc::GrpcStatus& status) = 0;

    bool is_created() const { return is_created_; }
    bool awaits_progress() const { return awaited_answers_ > 0; }

    // The watcher has had all events before this revision. Its owner sets it to the start revision.
    std::int64_t next_revision = 0;

   private:
    friend class SharedWatches;
    std::shared_ptr<Source> source_;
    bool is_created_ = false;
    int awaited_answers_ = 0;
  };

  // A stream to the cluster with one watch. Destroying it cancels the stream.
  class Stream {
   public:
    virtual ~Stream() = default;
    virtual void request_progress() = 0;
    virtual void hold_responses(bool is_held) = 0;
  };
  struct OpenRequest {
    const WatchKey& key;
    std::int64_t start_revision = 0;
    bool is_retry = false;  // The previous stream broke, so a backoff is due.
  };
  // The events must not be called before it returns, and must stay alive while they run.
  using Open = std::function<std::unique_ptr<Stream>(const OpenRequest&, UpstreamCall::Events)>;

  SharedWatches(Open open, base::Metrics& metrics);

  // The caller keeps the watcher, and removes it before destroying it. A watcher that is added
  // again continues where it was.
  void add(const WatchKey& key, Watcher& watcher);
  void remove(Watcher& watcher);
  // Stops the events for a watcher whose client is slow. If it is alone on its source, the source
  // is held and may still deliver one flow-control window. Otherwise, the watcher is removed.
  void pause(Watcher& watcher);
  // Continues a watcher that was paused or removed.
  void resume(const WatchKey& key, Watcher& watcher);

  // Has on_progress() called with a revision that the member had at or after this moment.
  void request_progress(Watcher& watcher);
  // Sends the watcher's progress request again. Go's members drop those that come too early.
  void retry_progress(Watcher& watcher);
  // Requests progress for the next `count` sources, round-robin. This keeps the revision of quiet
  // sources recent, so that they can resume after a compaction.
  void refresh(std::size_t count);

  std::size_t watchers() const { return watchers_; }
  std::size_t sources() const { return sources_.size(); }

 private:
  using SourcePtr = std::shared_ptr<Source>;
  struct Source {
    std::uint64_t id = 0;
    WatchKey key;
    std::int64_t next_revision = 0;
    std::set<Watcher*> watchers = {};
    std::unique_ptr<Stream> stream = {};
    bool is_held = false;  // A held source has one watcher, and does not merge.
    // The remaining fields describe the current stream.
    bool is_created = false;
    std::int64_t created_at = 0;  // This was the member's revision when it created the watch.
    bool is_progress_requested = false;
    // The watch starts at the member's next revision, and the member has sent nothing since.
    bool awaits_start = false;
    EventBatch fragments = {};

    bool has_caught_up() const { return is_created && next_revision > created_at; }
  };

  void open(const SourcePtr& source, bool is_retry = false);
  void on_message(const SourcePtr& source, const base::SharedBytes& bytes);
  void on_created(const SourcePtr& source, const client::WatchResponse& response);
  void on_refused(const SourcePtr& source, const client::WatchResponse& response);
  void on_canceled(const SourcePtr& source, const client::WatchResponse& response);
  void on_events(const SourcePtr& source, WatchMessage message);
  void on_progress(const SourcePtr& source, const client::WatchResponse& response);
  void on_end(const SourcePtr& source, const UpstreamCall::End& end);
  void merge(const SourcePtr& source);
  void close(Source& source);
  void stop_sharing(const Source& source);
  void update_gauge();
  static void send_progress_request(Source& source);
  static void for_each_watcher(Source& source, const std::function<void(Watcher&)>& visit);

  const Open open_;
  std::map<std::uint64_t, SourcePtr> sources_;
  std::map<WatchKey, Source*> shared_;  // Other sources of the key merge into this one.
  std::uint64_t last_id_ = 0;
  std::uint64_t last_refreshed_ = 0;
  std::size_t watchers_ = 0;
  base::Gauge shared_watchers_;
  base::Counter shared_events_;
};

}  // namespace etcd::proxy
