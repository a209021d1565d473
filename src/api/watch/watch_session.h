// WatchSession: one Watch stream of one client. WatchLane: what the streams of one loop share.
//
// Requests come in, responses go out: those to requests at once, events when the hub steps. Both
// gather in one batch of messages that leaves at the end of the loop's pass. A client that does not
// read is sent no more than kMaxUnsentBytes and one response: above that the hub holds its events
// back, in the log where they are anyway, and its requests are not read. The hub holds them back
// sooner while memory is short, and until the next pass once the client has used its turn for
// events (rpc/turns.h).
//
// If the client may no longer read the keys of one watch, the whole stream ends as at a restart.
// The client then creates its watches again, and gets etcd's refusal for that one.
//
// Owner of a session: the events of its call; it goes when the call is over. Everything on the
// loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "api/admission/open_streams.h"
#include "api/auth/callers.h"
#include "api/auth/read_permit.h"
#include "api/context.h"
#include "api/requests/call_spans.h"
#include "api/watch/watch_messages.h"
#include "base/rng.h"
#include "rpc/call.h"
#include "rpc/message_batch.h"
#include "rpc/timer_wheel.h"
#include "watch/stream.h"

namespace etcd::api {

class WatchSession;

// Owner: WatchService, for each loop. Built before the loop runs.
class WatchLane {
 public:
  // `progress_interval_ns`: at least 10.
  WatchLane(Context& context, Callers& callers, Lane& lane, std::int64_t progress_interval_ns);

  Context& context() { return context_; }
  Callers& callers() { return callers_; }
  Lane& lane() { return lane_; }
  // An encoded ResponseHeader; valid until the next call.
  std::string_view header(Revision revision);
  // Has flush() called at the end of the pass.
  void flush_later(std::shared_ptr<WatchSession> session) { to_flush_.push_back(std::move(session)); }
  // The time between two progress notices of one stream: a little longer for each, so that they don't all fall together.
  std::int64_t progress_interval_ns();
  std::string& scratch() { return scratch_; }
  // Call this for each delivery of the hub. Reading the clock costs as much as a delivery, so the
  // client of every kDeliveriesPerReading-th one pays for all since the last reading.
  void measure_delivery(rpc::TurnQueue& turns);
  // The sessions add and remove themselves. The key is a number that grows.
  std::map<std::uint64_t, const WatchSession*>& sessions() { return sessions_; }
  std::uint64_t next_session_number() { return ++sessions_made_; }

 private:
  static constexpr int kDeliveriesPerReading = 61;  // a prime, so that no pattern escapes

  void flush();

  Context& context_;
  Callers& callers_;
  Lane& lane_;
  const std::int64_t progress_interval_ns_;
  base::Rng rng_;
  std::map<std::uint64_t, const WatchSession*> sessions_;
  std::uint64_t sessions_made_ = 0;
  int unmeasured_deliveries_ = 0;
  std::chrono::nanoseconds measured_until_{0};
  std::vector<std::shared_ptr<WatchSession>> to_flush_;
  std::vector<std::shared_ptr<WatchSession>> flushing_;
  std::string scratch_;
  std::string header_;
  Revision header_revision_{-1};
  Term header_term_;
};

class WatchSession : private watch::Sink, public std::enable_shared_from_this<WatchSession> {
 public:
  static constexpr std::size_t kMaxUnsentBytes = 1024 * 1024;

  WatchSession(WatchLane& lane, ReadPermits& permits, rpc::StreamCall call);
  ~WatchSession() override;

  // On the call's loop, from its handler. `place`: the call's.
  void start(OpenStreams::Place place);
  // Sends what has gathered.
  void flush();
  // Ends the call in a moment, with a status after which the client resumes its watches.
  void leave(rpc::GrpcStatus status);

  const rpc::CallInfo& info() const { return call_.info(); }
  const watch::Stream& stream() const { return stream_; }
  std::size_t unsent_bytes() const { return batch_.size() + call_.queued_bytes(); }
  // True if the stream's output has been full for more than a second.
  bool has_stopped_reading() const;

 private:
  bool on_events(const watch::Delivery& delivery) override;
  bool on_compacted(watch::WatchId id, Revision compact_revision) override;
  void on_damaged(watch::WatchId id, const Error& error) override;
  bool on_progress(watch::WatchId id, Revision revision) override;

  void receive(const base::SharedBytes& bytes);
  void handle(const std::monostate&);
  void handle(const WatchCreate& create);
  void handle(const WatchCancel& cancel);
  void handle(const WatchProgress&);
  Status check_caller(const watch::WatchRequest& request);
  std::vector<auth::Access> watched_keys() const;
  void refuse(const std::string& reason);
  void listen(watch::WatchId id, std::string_view begin);
  void tick();
  void repeat_progress();

  void write(Revision revision, const WatchAnswer& answer, const watch::Payload* events = nullptr);
  void write_fragments(Revision revision, WatchAnswer answer, const watch::Payload& events);
  void write_part(Revision revision, const WatchAnswer& answer, const watch::Payload& events, std::size_t from, std::size_t to);
  bool begin_message(std::size_t bytes);
  bool takes_more();
  void resume();
  bool waits_for_memory();
  void continue_events();
  void finish(rpc::GrpcStatus status);
  void finish_after_step(const Error& error);

  WatchLane& lane_;
  rpc::StreamCall call_;
  rpc::TurnQueue& turns_;
  const std::uint64_t number_;
  watch::Stream stream_;
  ReadPermit permit_;
  // Of the watches that want progress notices.
  std::unordered_map<watch::WatchId, ProgressOnRead::Listening> listening_;
  // Only a call that is traced has spans.
  std::unordered_map<watch::WatchId, std::unique_ptr<StreamSpan>> spans_;
  rpc::MessageBatch batch_;
  rpc::Timer progress_timer_;
  std::int64_t progress_interval_ns_ = 0;
  // After a request for progress: newer revisions are told until then.
  rpc::Timer repeat_timer_;
  rpc::Timer leave_timer_;
  std::int64_t repeat_until_ns_ = 0;
  Revision repeated_;  // the newest one that was told so
  std::uint32_t owed_reads_ = 0;  // messages that may be read once output has left
  std::optional<std::chrono::nanoseconds> full_since_;
  std::optional<rpc::MemoryQueue::Ticket> memory_ticket_;
  bool is_to_be_flushed_ = false;
  bool is_stalled_ = false;  // the hub was told to wait
  bool is_finished_ = false;
};

}  // namespace etcd::api
