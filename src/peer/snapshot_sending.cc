#include "peer/snapshot_sending.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "peer/message_stream.h"
#include "peer/pipeline.h"
#include "peer/stream_writer.h"

namespace etcd::peer {

namespace {

constexpr std::size_t kSliceBytes = 512 * 1024;
constexpr std::int64_t kPauseNs = 2'000'000;  // An acknowledgement causes no event.
constexpr std::size_t kMaxReplyBytes = 1024;
constexpr std::int64_t kProgressLookNs = 5 * rpc::kSecond;  // between two looks whether it goes on

Result<std::string> read_slice(bolt::SnapshotReader& reader, std::size_t size) {
  std::string slice;
  while (slice.size() < size) {
    TRY_ASSIGN(const std::string_view bytes, reader.next(size - slice.size()));
    if (bytes.empty()) break;
    slice += bytes;
  }
  return slice;
}

}  // namespace

SnapshotSending::SnapshotSending(Shared& shared, Remote& remote, node::OutgoingSnapshot snapshot)
    : shared_(shared),
      remote_(remote),
      message_(std::move(snapshot.message)),
      begun_ns_(shared.network.loop().clock().monotonic_ns()),
      reader_(std::make_shared<bolt::SnapshotReader>(std::move(snapshot.db))),
      patience_(reader_->total_bytes(), shared.network.loop().now_ns()),
      window_(std::chrono::nanoseconds(begun_ns_)),
      look_([this] { check_progress(); }),
      pause_([this] { read_next(); }) {
  const std::uint64_t bytes = reader_->total_bytes();
  fields_ = {{"snapshot-index", std::get<raft::InstallSnapshot>(message_.body).snapshot.metadata.index},
             {"remote-peer-id", to_hex(remote_.id())},
             {"bytes", bytes},
             {"size", base::human_bytes(bytes)}};
  shared_.logger.info("sending database snapshot", fields_);
  shared_.metrics.sending_snapshot(remote_.id());
  begin();
}

// Whoever gave it must hear of its end, also if the remote is no member any more.
SnapshotSending::~SnapshotSending() {
  if (over_) return;
  shared_.metrics.snapshot_send_ended(remote_.id(), false, 0);
  shared_.outlets.snapshot_sent({remote_.id(), message_.term, false});
}

void SnapshotSending::begin() {
  check_progress();
  rpc::ClientRequest request{.method = "POST", .target = "/raft/snapshot", .fields = request_fields(shared_.identity), .streams_body = true};
  if (node::is_for_repair(message_)) request.target = node::kDbPath;
  request.fields.emplace_back("Content-Type", "application/octet-stream");
  encode_framed(message_, request.body);
  rpc::ClientEvents events;
  events.on_head = [this](int status, const rpc::Metadata&) { status_ = status; };
  events.on_body = [this](std::string bytes) {
    if (text_.size() < kMaxReplyBytes) text_ += bytes;
  };
  events.on_writable = [this] { read_next(); };
  events.on_end = [this](Status outcome) { ended(outcome); };
  url_ = remote_.picker_.picked();
  const auto url = remote_.picker_.pick();
  call_ = std::make_unique<Call>(shared_.network, url ? *url : base::Url(), std::move(request), rpc::ClientLimits{.connect_ns = shared_.network.dial_ns()},
                                 std::move(events), [this](rpc::HttpClientCall& http) {
                                   http_ = &http;
                                   read_next();
                                 });
}

void SnapshotSending::read_next() {
  if (read_all_ || reading_) return;
  const std::int64_t now_ns = shared_.network.loop().clock().monotonic_ns();
  const std::uint64_t ahead =
      std::min<std::uint64_t>(http_->unacknowledged_bytes(), written_bytes_);
  window_.observe(written_bytes_ - ahead, std::chrono::nanoseconds(now_ns));
  const std::size_t size = std::min<std::size_t>(kSliceBytes, window_.bytes() / 4);
  if (ahead + size > window_.bytes())
    return shared_.network.loop().timers().start(pause_, now_ns + kPauseNs);
  reading_ = true;
  shared_.outlets.read_files_apart([this, size, reader = reader_,
                                    alive = std::weak_ptr<bool>(alive_),
                                    &loop = shared_.network.loop()]() mutable {
    loop.post([this, slice = read_slice(*reader, size), alive = std::move(alive)]() mutable {
      if (!alive.expired()) send_slice(std::move(slice));
    });
  });
}

// The connection has taken most of what there was before.
void SnapshotSending::send_slice(Result<std::string> slice) {
  if (over_) return;
  if (!slice) {
    shared_.outlets.on_damage(slice.error());
    return ended(fail(slice.error()));
  }
  reading_ = false;
  patience_.went_on(shared_.network.loop().now_ns());
  if (slice->empty()) {
    read_all_ = true;
    return http_->end_body();
  }
  shared_.metrics.sent(remote_.id(), slice->size());
  written_bytes_ += slice->size();
  if (http_->write(base::Rope(std::move(*slice)))) read_next();
}

// One that never ended would keep the log, and the db's old pages, for ever. A remote that counts
// as inactive since it refused another snapshot may well have streams.
void SnapshotSending::check_progress() {
  rpc::Loop& loop = shared_.network.loop();
  const bool has_streams =
      remote_.active_since_ns() != 0 || remote_.writer(StreamKind::kMessage).is_open();
  if (patience_.is_over(has_streams, loop.now_ns()))
    return ended(fail(Errc::kTimeout, "the snapshot does not go on"));
  loop.timers().start(look_, loop.now_ns() + kProgressLookNs);
}

void SnapshotSending::ended(const Status& connection) {
  const Status outcome = connection || status_ != 0 ? post_outcome(shared_, remote_.id(), status_, text_) : connection;
  over_ = true;
  const std::int64_t took_ns = shared_.network.loop().clock().monotonic_ns() - begun_ns_;
  shared_.metrics.snapshot_send_ended(remote_.id(), outcome.has_value(), static_cast<double>(took_ns) / 1e9);
  if (outcome) {
    shared_.logger.info("sent database snapshot", fields_);
    remote_.activity_.active();
  } else {
    fields_.push_back(base::LogField(outcome.error()));
    shared_.logger.warn("failed to send database snapshot", fields_);
    remote_.activity_.inactive("post", "snapshot", outcome.error());
    remote_.picker_.failed(url_);
    shared_.outlets.unreachable(remote_.id());
  }
  const bool removed = !outcome && outcome.error().code == Errc::kMemberNotFound;
  const Outlets& outlets = shared_.outlets;
  remote_.snapshot_ended(this, {remote_.id(), message_.term, outcome.has_value()});
  if (removed) outlets.stop();
}

}  // namespace etcd::peer
