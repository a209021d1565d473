#include "peer/remote.h"

#include <cstdlib>
#include <utility>

#include "base/go_text.h"
#include "base/json_reader.h"
#include "peer/pipeline.h"
#include "peer/snapshot_sending.h"
#include "peer/stream_reader.h"
#include "peer/stream_writer.h"
#include "raft/message_codec.h"
#include "text/typed_time.h"

namespace etcd::peer {

namespace {

constexpr std::int64_t kProbeNs = 4 * rpc::kSecond;

}  // namespace

std::string_view name_of(StreamKind kind) { return kind == StreamKind::kAppend ? "stream MsgApp v2" : "stream Message"; }

std::string path_of(StreamKind kind) { return kind == StreamKind::kAppend ? "/raft/stream/msgapp" : "/raft/stream/message"; }

bool is_bound_proposal(const raft::Message& message) {
  const auto* const proposal = std::get_if<raft::Proposal>(&message.body);
  return proposal != nullptr && proposal->bound_term != Term(0);
}

Remote::Remote(Shared& shared, MemberId id, std::vector<std::string> urls, bool with_streams)
    : shared_(shared),
      id_(id),
      picker_(std::move(urls)),
      activity_(shared, id),
      pipeline_(std::make_unique<Pipeline>(shared, *this)),
      probe_timer_([this] { probe(); }) {
  for (const StreamKind kind : {StreamKind::kAppend, StreamKind::kMessage}) {
    const auto at = static_cast<std::size_t>(kind);
    writers_[at] = std::make_unique<StreamWriter>(shared_, *this, kind);
    if (with_streams) readers_[at] = std::make_unique<StreamReader>(shared_, *this, kind);
  }
  log_added(with_streams);
  if (!with_streams) return;
  shared_.network.loop().timers().start(probe_timer_, shared_.network.loop().now_ns() + kProbeNs);
}

Remote::~Remote() {
  if (has_streams()) log_stopped();
}

// One that sends messages before the log has told of it has no streams yet.
void Remote::log_added(bool with_streams) const {
  const base::LogField id("remote-peer-id", to_hex(id_));
  const base::Logger::Fields both = {{"local-member-id", to_hex(shared_.identity.member)}, id};
  if (with_streams) {
    shared_.logger.info("starting remote peer", {id});
    shared_.logger.info("started HTTP pipelining with remote peer", both);
    for (std::size_t i = 0; i < std::size(writers_); ++i) {
      shared_.logger.info("started stream writer with remote peer", both);
    }
    shared_.logger.info("started remote peer", {id});
  }
  shared_.logger.info(with_streams ? "added remote peer" : "added new remote peer",
                      {both[0], id, {"remote-peer-urls", picker_.urls()}});
}

void Remote::log_stopped() const {
  const base::LogField id("remote-peer-id", to_hex(id_));
  const base::LogField local("local-member-id", to_hex(shared_.identity.member));
  const StreamKind kinds[] = {StreamKind::kAppend, StreamKind::kMessage};
  shared_.logger.info("stopping remote peer", {id});
  for (const StreamKind kind : kinds) {
    const base::LogField type("stream-writer-type", name_of(kind));
    shared_.logger.info("stopped TCP streaming connection with remote peer", {type, id});
  }
  shared_.logger.info("stopped HTTP pipelining with remote peer", {local, id});
  for (const StreamKind kind : kinds) {
    const base::LogField type("stream-reader-type", name_of(kind));
    shared_.logger.info("stopped stream reader with remote peer", {type, local, id});
  }
  shared_.logger.info("stopped remote peer", {id});
}

bool Remote::has_dialled_in() {
  return writers_[0]->is_open() || writers_[1]->is_open();
}

node::Link Remote::link() {
  return {
      .is_dialled = readers_[0]->is_open() || readers_[1]->is_open(),
      .has_dialled_in = has_dialled_in(),
      .delivered_bytes = writer(StreamKind::kAppend).delivered_bytes(),
      .received_bytes = readers_[static_cast<std::size_t>(StreamKind::kAppend)]->received_bytes(),
      .breaks = doubts_,
      .active_since_ns = active_since_ns(),
      .takes_bound_proposals = takes_bound_proposals_,
      .is_replica = is_replica_};
}

bool Remote::admits(const rpc::HttpRequest& request) {
  const std::string_view process = request.header(kProcessField);
  if (process_.empty() || process == process_) return true;
  if (std::exchange(refused_process_, std::string(process)) != process) {
    shared_.logger.warn(
        "refusing a process until it answers at its member's peer URL; it may be a clone",
        {{"remote-peer-id", to_hex(id_)}, {"remote-peer-urls", picker_.urls()}});
  }
  return false;
}

void Remote::update(const std::vector<std::string>& urls) {
  if (urls == picker_.urls()) return;
  picker_.update(urls);
  shared_.logger.info("updated remote peer", {{"local-member-id", to_hex(shared_.identity.member)},
                                              {"updated-remote-peer-id", to_hex(id_)},
                                              {"updated-remote-peer-urls", urls}});
}

void Remote::send(raft::Message message) {
  const bool is_append = std::holds_alternative<raft::AppendRequest>(message.body);
  const std::string_view type = raft::message_name(message.body);
  const MemberId from = message.from;
  std::optional<StreamKind> stream;
  if (is_append && writer(StreamKind::kAppend).is_open()) {
    stream = StreamKind::kAppend;
  } else if (writer(StreamKind::kMessage).is_open() &&
             (takes_bound_proposals_ || !is_bound_proposal(message))) {
    stream = StreamKind::kMessage;
  }
  const bool queued = stream ? writer(*stream).queue(std::move(message)) : pipeline_->send(std::move(message));
  if (queued) return;
  shared_.metrics.failed_to_send(id_);
  shared_.outlets.unreachable(id_);
  shared_.logger.warn("dropped internal Raft message since sending buffer is full",
                      {{"message-type", type},
                       {"local-member-id", to_hex(shared_.identity.member)},
                       {"from", to_hex(from)},
                       {"remote-peer-id", to_hex(id_)},
                       {"remote-peer-name", stream ? name_of(*stream) : "pipeline"},
                       {"remote-peer-active", activity_.active_since_ns() != 0}});
}

void Remote::flush() {
  for (const auto& writer : writers_) writer->flush();
}

void Remote::send_snapshot(node::OutgoingSnapshot snapshot) {
  snapshots_.push_back(std::make_unique<SnapshotSending>(shared_, *this, std::move(snapshot)));
}

void Remote::snapshot_ended(SnapshotSending* sending, raft::ReportSnapshot report) {
  snapshots_.remove_if([&](const auto& one) { return one.get() == sending; });
  shared_.outlets.snapshot_sent(report);
}

// The writer drops the messages that wait for the previous connection. So a bound proposal never
// reaches another program than the one for which it was queued.
std::uint64_t Remote::attach(StreamKind kind, const rpc::HttpRequest& request, rpc::HttpBody body) {
  if (kind == StreamKind::kMessage)
    takes_bound_proposals_ = request.headers.find(kBoundProposalsField) == "true";
  is_replica_ = request.headers.find(kReplicaField) == "true";
  return writer(kind).attach(std::move(body), request.peer->socket);
}

void Remote::writable(StreamKind kind) { writer(kind).writable(); }

void Remote::lost(StreamKind kind, std::uint64_t number) { writer(kind).lost(number); }

void Remote::doubt_streams() {
  ++doubts_;
  for (const auto& reader : readers_) {
    if (reader) reader->doubted();
  }
}

// Raft's messages find out soon enough that a remote is gone; this tells an idle one's state to whoever reads the log.
void Remote::probe() {
  auto& loop = shared_.network.loop();
  loop.timers().start(probe_timer_, loop.now_ns() + kProbeNs);
  const auto url = picker_.pick();
  if (!url || std::exchange(is_probed_, true)) return;
  ask(shared_.network, {url->to_string()}, {}, "GET", "/raft/probing", "", kProbeNs,
      [this, alive = std::weak_ptr<bool>(alive_), begun_ns = loop.clock().monotonic_ns()](const Result<Answer>& answer) {
        if (!alive.expired()) probed(answer, begun_ns);
      });
}

void Remote::probed(const Result<Answer>& answer, std::int64_t begun_ns) {
  is_probed_ = false;
  if (!answer) {
    shared_.logger.warn("prober detected unhealthy status",
                        {{"round-tripper-name", "ROUND_TRIPPER_RAFT_MESSAGE"},
                         {"remote-peer-id", to_hex(id_)},
                         {"rtt", base::format_duration(base::Duration(round_trip_ns_))},
                         base::LogField(answer.error())});
    return;
  }
  // To connect takes several round trips, and a handshake more than that.
  if (!answer->was_connected) return;
  round_trip_ns_ = shared_.network.loop().clock().monotonic_ns() - begun_ns;
  shared_.metrics.round_trip(id_, static_cast<double>(round_trip_ns_) / 1e9);
  check_clock(answer->body);
}

void Remote::check_clock(const std::string& probe_answer) {
  constexpr std::int64_t kMostNs = rpc::kSecond;
  constexpr std::int64_t kWarnEveryNs = 30 * rpc::kSecond;
  base::Clock& clock = shared_.network.loop().clock();
  std::string text;
  const auto json = base::JsonReader::parse(probe_answer);
  if (!json || !json->read("Now", text)) return;
  const auto remote_ms = text::parse_time_ms(text);
  if (!remote_ms || round_trip_ns_ > kMostNs) return;
  const std::int64_t drift_ns = clock.wall_ns() - *remote_ms * 1'000'000 - round_trip_ns_ / 2;
  const std::int64_t now_ns = clock.monotonic_ns();
  const bool was_warned = warned_of_clock_ns_ != 0 && now_ns - warned_of_clock_ns_ < kWarnEveryNs;
  if (std::abs(drift_ns) <= kMostNs || was_warned) return;
  warned_of_clock_ns_ = now_ns;
  shared_.logger.warn("prober found high clock drift",
                      {{"round-tripper-name", "ROUND_TRIPPER_RAFT_MESSAGE"},
                       {"remote-peer-id", to_hex(id_)},
                       {"clock-drift", base::format_duration(base::Duration(drift_ns))},
                       {"rtt", base::format_duration(base::Duration(round_trip_ns_))}});
}

}  // namespace etcd::peer
