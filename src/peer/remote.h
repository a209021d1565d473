// Remote: another member, as this one talks to it: two streams in, two streams out, a pipeline for when there is none, probes, snapshots.
//
// Both ends dial both streams; what the other one dialled is what this one writes to. Owner: Peers, on the loop's thread. Nothing here blocks, and what
// waits for one remote is bounded: beyond that messages are dropped, and raft is told.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/transport.h"
#include "peer/activity.h"
#include "peer/shared.h"
#include "peer/url_picker.h"
#include "raft/input.h"
#include "raft/message.h"
#include "rpc/http.h"

namespace etcd::peer {

enum class StreamKind : std::uint8_t { kAppend, kMessage };
// etcd's name of a stream, in logs; and the folder of its path.
std::string_view name_of(StreamKind kind);
std::string path_of(StreamKind kind);

bool is_bound_proposal(const raft::Message& message);

class StreamReader;
class StreamWriter;
class Pipeline;
class SnapshotSending;

class Remote {
 public:
  // `with_streams`: it is a member; without, it is only known from what it sends, and is answered.
  Remote(Shared& shared, MemberId id, std::vector<std::string> urls, bool with_streams);
  ~Remote();
  Remote(const Remote&) = delete;
  Remote& operator=(const Remote&) = delete;

  MemberId id() const { return id_; }
  bool has_streams() const { return readers_[0] != nullptr; }
  std::int64_t active_since_ns() const { return activity_.active_since_ns(); }
  // Whether a stream that the remote has dialled is open.
  bool has_dialled_in();
  // Only if it has streams.
  node::Link link();
  // Returns false if the request comes from another process than the one that last answered at the
  // remote's URL. With a witness, a clone must not acknowledge entries in the original's name,
  // because the original could then win the ticket without those entries.
  bool admits(const rpc::HttpRequest& request);

  // Where it is to be dialled from now on. What is connected stays so: the remote may serve new URLs only after its next start.
  void update(const std::vector<std::string>& urls);
  // Queues it for one of the streams, or the pipeline; flush() when all of a batch is queued.
  void send(raft::Message message);
  void flush();
  void send_snapshot(node::OutgoingSnapshot snapshot);
  // A stream that the remote has dialled with this request; takes the place of the one before.
  // Returns its number, for what the connection reports later.
  std::uint64_t attach(StreamKind kind, const rpc::HttpRequest& request, rpc::HttpBody body);
  void writable(StreamKind kind);
  void lost(StreamKind kind, std::uint64_t number);
  // The remote takes a stream for dead that is open here: it sends by the pipeline, or has dialled
  // anew. So there was a cut, of which those that this member reads may not have recovered either.
  void doubt_streams();

 private:
  friend class StreamReader;
  friend class StreamWriter;
  friend class Pipeline;
  friend class SnapshotSending;

  void log_added(bool with_streams) const;
  void log_stopped() const;
  void probe();
  void probed(const Result<Answer>& answer, std::int64_t begun_ns);
  // Warns if the remote's clock, as its answer to a probe has it, differs by more than a second.
  void check_clock(const std::string& probe_answer);
  void snapshot_ended(SnapshotSending* sending, raft::ReportSnapshot report);
  StreamWriter& writer(StreamKind kind) { return *writers_[static_cast<std::size_t>(kind)]; }

  Shared& shared_;
  MemberId id_;
  UrlPicker picker_;
  Activity activity_;
  std::unique_ptr<StreamReader> readers_[2];
  std::unique_ptr<StreamWriter> writers_[2];
  std::unique_ptr<Pipeline> pipeline_;
  std::list<std::unique_ptr<SnapshotSending>> snapshots_;
  rpc::Timer probe_timer_;
  std::uint64_t doubts_ = 0;
  // If it is true, the stream of messages leads to a program that obeys the binding, or is closed.
  bool takes_bound_proposals_ = false;
  bool is_replica_ = false;
  // The kProcessField of the last answer to a dial. It is empty once that process has exited.
  std::string process_;
  std::optional<std::string> refused_process_;  // Each refused process is logged once.
  bool is_probed_ = false;           // at this moment
  std::int64_t round_trip_ns_ = 0;  // as last measured
  std::int64_t warned_of_clock_ns_ = 0;                         // monotonic; 0: not yet
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for the probe, which can't be called off
};

}  // namespace etcd::peer
