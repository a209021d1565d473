#include "peer/stream_reader.h"

#include <algorithm>
#include <utility>

#include "base/failpoint.h"
#include "base/running_clock.h"

namespace etcd::peer {

namespace {

constexpr std::int64_t kAgainNs = 100'000'000;  // between two tries, at least
constexpr std::int64_t kSilentNs = 500'000'000;
constexpr std::size_t kMaxRefusalBytes = 1024;

}  // namespace

StreamReader::StreamReader(Shared& shared, Remote& remote, StreamKind kind)
    : shared_(shared), remote_(remote), kind_(kind), again_([this] { dial(); }) {
  shared_.logger.info("started stream reader with remote peer", {{"stream-reader-type", name_of(kind_)},
                                                                 {"local-member-id", to_hex(shared_.identity.member)},
                                                                 {"remote-peer-id", to_hex(remote_.id())}});
  shared_.network.loop().timers().start(again_, shared_.network.loop().now_ns());
}

void StreamReader::dial() {
  dialled_ns_ = shared_.network.loop().now_ns();
  status_ = 0;
  refusal_.clear();
  incoming_ = std::make_unique<Incoming>();
  if (kind_ == StreamKind::kAppend) {
    incoming_->decoder = AppendDecoder(remote_.id(), shared_.identity.member);
  }
  url_ = remote_.picker_.picked();
  const auto url = remote_.picker_.pick();
  if (!url) return lost(fail(url.error()));
  rpc::ClientRequest request{.target = path_of(kind_) + "/" + to_hex(shared_.identity.member), .fields = request_fields(shared_.identity)};
  request.fields.emplace_back("X-Raft-To", to_hex(remote_.id()));
  request.fields.emplace_back(kBoundProposalsField, "true");
  if (shared_.is_replica) request.fields.emplace_back(kReplicaField, "true");
  rpc::ClientEvents events;
  events.on_head = [this](int status, const rpc::Metadata& fields) { on_head(status, fields); };
  events.on_body = [this, from = incoming_.get()](std::string bytes) {
    on_body(*from, std::move(bytes));
  };
  events.on_end = [this, ended = incoming_.get()](Status outcome) { on_end(*ended, outcome); };
  const rpc::ClientLimits limits{.connect_ns = shared_.network.dial_ns(),
                                 .head_ns = shared_.network.dial_ns(),
                                 .silence_ns = shared_.silence_ns};
  incoming_->call =
      std::make_unique<Call>(shared_.network, *url, std::move(request), limits, std::move(events));
}

void StreamReader::on_head(int status, const rpc::Metadata& fields) {
  status_ = status;
  remote_cluster_ = fields.find("x-etcd-cluster-id").value_or("");
  remote_.process_ = fields.find(kProcessField).value_or("");
  if (status_ != 200) return;
  heard_ns_ = real_ns();
  remote_.activity_.active();
  shared_.logger.info("established TCP streaming connection with remote peer", {{"stream-reader-type", name_of(kind_)},
                                                                                {"local-member-id", to_hex(shared_.identity.member)},
                                                                                {"remote-peer-id", to_hex(remote_.id())}});
}

// The remote may have given up the stream while this process was paused.
std::int64_t StreamReader::real_ns() const {
  rpc::Loop& loop = shared_.network.loop();
  return loop.now_ns() + base::paused_ns(loop.clock());
}

void StreamReader::doubted() {
  if (!is_open() || real_ns() - heard_ns_ < kSilentNs) return;
  doubted_ = std::move(incoming_);
  lost(fail(Errc::kTimeout, "i/o timeout"));
}

void StreamReader::on_body(Incoming& from, std::string bytes) {
  heard_ns_ = real_ns();
  if (status_ != 200 && &from == incoming_.get()) {
    refusal_.append(bytes, 0, kMaxRefusalBytes - std::min(kMaxRefusalBytes, refusal_.size()));
    return;
  }
  remote_.activity_.active();  // it may be counted as inactive since a single POST failed
  decoded_.clear();
  received_bytes_ += bytes.size();
  shared_.metrics.received(remote_.id(), bytes.size());
  const Status decoded = std::visit(
      [&](auto& decoder) { return decoder.decode(base::SharedBytes(std::move(bytes)), decoded_); },
      from.decoder);
  for (raft::Message& message : decoded_) {
    if (FAILPOINT_SAYS_RETURN(raftDropHeartbeat)) continue;  // any message, as in etcd
    shared_.outlets.deliver(std::move(message));
  }
  decoded_.clear();
  if (!decoded) on_end(from, decoded);
}

// What an answer other than 200 means.
Error StreamReader::refused() const {
  const std::string local = to_hex(shared_.identity.member);
  if (status_ == 410) return {Errc::kMemberNotFound, "the member has been permanently removed from the cluster"};
  if (status_ == 404) return {Errc::kMemberNotFound, "peer " + to_hex(remote_.id()) + " failed to find local node " + local};
  const std::string text = refusal_.substr(0, refusal_.find('\n'));
  if (status_ == 412 && text == "cluster ID mismatch") {
    shared_.logger.warn("request sent was ignored by remote peer due to cluster ID mismatch",
                        {{"remote-peer-id", to_hex(remote_.id())},
                         {"remote-peer-cluster-id", remote_cluster_},
                         {"local-member-id", local},
                         {"local-member-cluster-id", cluster::to_hex(shared_.identity.cluster)},
                         {"error", text}});
  } else if (status_ == 412 && text == "incompatible version") {
    shared_.logger.warn("request sent was ignored by remote peer due to server version incompatibility",
                        {{"local-member-id", local}, {"remote-peer-id", to_hex(remote_.id())}, {"error", text}});
  }
  return {Errc::kInvalid, status_ == 412 ? text : "unhandled http status " + std::to_string(status_)};
}

void StreamReader::on_end(const Incoming& ended, const Status& outcome) {
  &ended == doubted_.get() ? doubted_.reset() : lost(outcome);
}

void StreamReader::lost(const Status& outcome) {
  const Error why = status_ != 0 && status_ != 200 ? refused() : outcome ? Error{Errc::kIo, "EOF"} : outcome.error();
  if (status_ == 200) {
    shared_.logger.warn("lost TCP streaming connection with remote peer", {{"stream-reader-type", name_of(kind_)},
                                                                           {"local-member-id", to_hex(shared_.identity.member)},
                                                                           {"remote-peer-id", to_hex(remote_.id())},
                                                                           base::LogField(why)});
    shared_.metrics.failed_to_receive(remote_.id());
    remote_.activity_.inactive("read", name_of(kind_), why);
  } else {
    remote_.activity_.inactive("dial", name_of(kind_), why);
  }
  // Who was there is dialled again at once, unless that ended at once: whether anybody still listens tells a process that has ended from a network that
  // is down. One of the two readers is enough to say so.
  const bool was_there = connected_to_ && remote_.picker_.is_current(*connected_to_);
  if (was_there && why.code == Errc::kRefused && kind_ == StreamKind::kMessage) shared_.outlets.gone(remote_.id());
  if (was_there && why.code == Errc::kRefused) remote_.process_.clear();
  // A process that is stopping may still accept a dial and drop it. The next dial then tells.
  if (why.code == Errc::kRefused || why.code == Errc::kTimeout) connected_to_.reset();
  if (status_ == 200) connected_to_ = url_;
  if (status_ != 200) remote_.picker_.failed(url_);
  incoming_.reset();
  shared_.network.loop().timers().start(again_, std::max(shared_.network.loop().now_ns(), dialled_ns_ + kAgainNs));
  if (status_ == 410) shared_.outlets.stop();
}

}  // namespace etcd::peer
