#include "peer/peers.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time_text.h"
#include "cluster/version.h"
#include "peer/message_stream.h"

namespace etcd::peer {

namespace {

constexpr std::size_t kMaxStrangers = 16;  // senders that are not known to be members
// A send refreshes the state of the links once that state has the minimum age, and a timer does
// so at the maximum age. With the usual heartbeats, the timer never has to wake the thread.
constexpr std::int64_t kMinActivityAgeNs = 80'000'000;
constexpr std::int64_t kMaxActivityAgeNs = 120'000'000;
constexpr std::int64_t kLeaveNs = rpc::kSecond;  // a removed member lives on so long, for the others to learn what it knows

rpc::HttpResponse forbidden(std::string_view message) {
  return {.status = 403,
          .headers = {{"Content-Type", "application/json"}},
          .body = base::Rope("{\"message\":\"" + std::string(message) + "\"}")};
}

// A stream that another member wants to read.
struct WantedStream {
  StreamKind kind;
  MemberId reader;
};

// "/raft/stream/msgapp/8211f1d0f64f3269". The error has etcd's text.
Result<WantedStream> read_stream_path(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  for (const StreamKind kind : {StreamKind::kAppend, StreamKind::kMessage}) {
    if (path.substr(0, slash) != path_of(kind)) continue;
    const auto reader = parse_hex_id(path.substr(slash + 1));
    if (!reader) return fail(Errc::kInvalid, "invalid from");
    return WantedStream{kind, MemberId(*reader)};
  }
  return fail(Errc::kInvalid, "invalid path");
}

MemberId sender_of(const rpc::HttpRequest& request) {
  return MemberId(parse_hex_id(request.header("x-server-from")).value_or(0));
}

}  // namespace

Peers::Peers(rpc::Loop& loop, Options options, base::Logger& logger)
    : loop_(loop),
      options_(std::move(options)),
      logger_(logger),
      network_(loop, options_.look_up_apart, options_.dial_ns),
      shared_{
          network_,           {}, {}, logger, PeerMetrics(options_.metrics), options_.silence_ns,
          options_.is_replica},
      activity_timer_([this] { note_activity(); }) {}

Peers::~Peers() = default;

void Peers::start(NodeSide node, ClusterId cluster, MemberId member) {
  node_ = std::move(node);
  shared_.identity = {cluster, member, options_.peer_urls, options_.process};
  shared_.metrics.set_local(member);
  shared_.outlets = {.deliver = [this](raft::Message message) { deliver(std::move(message)); },
                     .unreachable = node_.unreachable,
                     .gone = node_.gone,
                     .snapshot_sent = node_.snapshot_sent,
                     .stop =
                         [this] {
                           if (!std::exchange(told_removed_, true))
                             loop_.post([this] { options_.stop(); });
                         },
                     .read_files_apart = options_.read_files_apart,
                     .on_damage = node_.on_damage};
}

void Peers::stop() {
  stopped_ = true;
  activity_timer_.cancel();
  removed_timer_.cancel();
  remotes_.clear();
}

// ---- Out

void Peers::send(std::vector<raft::Message> messages) {
  loop_.post([this, messages = std::move(messages)]() mutable {
    if (stopped_) return;
    for (raft::Message& message : messages) {
      if (Remote* const remote = find(message.to)) remote->send(std::move(message));
    }
    for (const auto& [id, remote] : remotes_) remote->flush();
    if (loop_.now_ns() - activity_noted_ns_ >= kMinActivityAgeNs) note_activity();
  });
}

void Peers::send_snapshot(node::OutgoingSnapshot snapshot) {
  loop_.post([this, snapshot = std::move(snapshot)]() mutable {
    Remote* const remote = stopped_ ? nullptr : find(snapshot.message.to);
    if (remote == nullptr) return node_.snapshot_sent({snapshot.message.to, snapshot.message.term, false});
    remote->send_snapshot(std::move(snapshot));
  });
}

void Peers::members_changed(std::shared_ptr<const cluster::View> members) {
  loop_.post([this, members = std::move(members)]() mutable { take_over(std::move(members)); });
}

void Peers::take_over(std::shared_ptr<const cluster::View> members) {
  if (stopped_) return;
  members_ = std::move(members);
  take_over_own_urls();
  std::erase_if(remotes_, [&](const auto& item) {
    const bool is_member = members_->find(item.first) != nullptr;
    if (!is_member && item.second->has_streams()) {
      logger_.info("removed remote peer", {{"local-member-id", to_hex(shared_.identity.member)},
                                           {"removed-remote-peer-id", to_hex(item.first)}});
    }
    return !is_member || !item.second->has_streams();
  });
  for (const cluster::Member& member : members_->members) {
    if (member.id == shared_.identity.member) continue;
    if (Remote* const known = find(member.id)) {
      known->update(member.peer_urls);
    } else {
      remotes_.emplace(member.id, std::make_unique<Remote>(shared_, member.id, member.peer_urls, /*with_streams=*/true));
    }
  }
  note_activity();
  if (!is_removed(shared_.identity.member) || removed_timer_.started() || told_removed_) return;
  removed_timer_.set_callback([this] { shared_.outlets.stop(); });
  loop_.timers().start(removed_timer_, loop_.now_ns() + kLeaveNs);
}

// What the flags say of them counts only until this member is part of the cluster.
void Peers::take_over_own_urls() {
  const cluster::Member* const self = members_->find(shared_.identity.member);
  if (self == nullptr) return;
  const auto urls = base::parse_member_urls(std::vector<std::string_view>(self->peer_urls.begin(), self->peer_urls.end()));
  if (urls) shared_.identity.peer_urls = base::to_strings(*urls);
}

void Peers::note_activity() {
  activity_noted_ns_ = loop_.now_ns();
  loop_.timers().start(activity_timer_, activity_noted_ns_ + kMaxActivityAgeNs);
  const std::lock_guard lock(activity_mutex_);
  active_since_.clear();
  links_.clear();
  for (const auto& [id, remote] : remotes_) {
    active_since_[id] = remote->active_since_ns();
    if (remote->has_streams()) links_[id] = remote->link();
  }
}

// A member that the applied log does not name yet has no streams, which says nothing of the
// network.
node::Link Peers::link(MemberId id) const {
  const std::lock_guard lock(activity_mutex_);
  const auto found = links_.find(id);
  return found == links_.end() ? node::Link() : found->second;
}

std::int64_t Peers::active_since_ns(MemberId id) const {
  if (id == shared_.identity.member) return 1;
  const std::lock_guard lock(activity_mutex_);
  const auto found = active_since_.find(id);
  return found == active_since_.end() ? 0 : found->second;
}

bool Peers::has_dialled_in(MemberId id) {
  Remote* const remote = find(id);
  return remote != nullptr && remote->has_dialled_in();
}

Remote* Peers::find(MemberId id) {
  const auto found = remotes_.find(id);
  return found == remotes_.end() ? nullptr : found->second.get();
}

bool Peers::is_removed(MemberId id) const { return members_ != nullptr && std::ranges::binary_search(members_->removed, id); }

// ---- In

// Messages of a removed member, or to another member that had this address before, must not reach
// raft.
void Peers::deliver(raft::Message message) {
  if (stopped_ || refuse_message(message.from, message.to)) return;
  node_.receive(std::move(message));
}

bool Peers::streams_body(std::string_view method, std::string_view target) {
  return method == "POST" && (target == "/raft/snapshot" || target == node::kDbPath);
}

void Peers::serve_db(const rpc::HttpRequest& request, rpc::HttpResponder responder) {
  Reply reply(std::move(responder), shared_.identity);
  if (stopped_) return reply.send(rpc::plain_error(503, "stopping"));
  if (auto refused = refuse(request)) return reply.send(std::move(*refused));
  serve_snapshot(request, std::move(reply));
}

void Peers::serve(rpc::HttpRequest request, rpc::HttpResponder responder) {
  if (stopped_) return std::move(responder).respond(rpc::plain_error(503, "stopping"));
  if (request.path == "/raft/probing") return serve_probe(std::move(responder));
  const bool is_stream = request.path.starts_with("/raft/stream/");
  const bool is_snapshot = request.path == "/raft/snapshot";
  const bool is_message = request.path == "/raft" || request.path == kBoundProposalPath;
  if (!is_stream && !is_snapshot && !is_message)
    return std::move(responder).respond(rpc::not_found());
  Reply reply(std::move(responder), shared_.identity);
  const char* const method = is_stream ? "GET" : "POST";
  if (request.method != method) return reply.send(rpc::method_not_allowed(method));
  if (auto refused = refuse(request)) return reply.send(std::move(*refused));
  if (Remote* const sender = find(sender_of(request)); sender && !sender->admits(request))
    return reply.send(rpc::plain_error(409, "another process answers at this member's peer URL"));
  if (is_stream) return serve_stream(request, std::move(reply));
  add_from_request(request);
  is_snapshot ? serve_snapshot(request, std::move(reply)) : serve_pipeline(request, std::move(reply));
}

std::optional<rpc::HttpResponse> Peers::refuse(const rpc::HttpRequest& request) const {
  const auto text = refusal(shared_.identity, request.headers);
  if (!text) return std::nullopt;
  base::Logger::Fields fields = refusal_fields(shared_.identity, request.headers);
  if (*text == "cluster ID mismatch") {
    logger_.warn("request cluster ID mismatch", fields);
  } else {
    fields.back() = {"error", *text};
    logger_.warn("failed version compatibility check", fields);
  }
  return rpc::plain_error(412, *text);
}

// Called for each message of raft: it builds text only for a refusal.
std::optional<rpc::HttpResponse> Peers::refuse_message(MemberId from, MemberId to) const {
  const bool was_removed = is_removed(from);
  if (!was_removed && to == shared_.identity.member) return std::nullopt;
  const base::LogField local("local-member-id", to_hex(shared_.identity.member));
  if (was_removed) {
    logger_.warn("rejected Raft message from removed member",
                 {local, {"removed-member-id", to_hex(from)}});
    return forbidden("cannot process message from removed member");
  }
  logger_.warn("rejected Raft message to mismatch member",
               {local, {"mismatch-member-id", to_hex(to)}});
  // As for a stream. etcd answers 403 here, from which its members conclude that they were removed.
  return rpc::plain_error(412, "to field mismatch");
}

// The sender may be a member that this one's log does not name yet. Its request says where to
// answer.
void Peers::add_from_request(const rpc::HttpRequest& request) {
  const MemberId id = sender_of(request);
  Remote* const known = find(id);
  if (id == MemberId(0) || id == shared_.identity.member || is_removed(id) || (known != nullptr && known->has_streams())) return;
  const auto urls = base::parse_member_urls(request.header("x-peerurls"));
  if (!urls) return;
  if (known != nullptr) return known->update(base::to_strings(*urls));
  const auto strangers = std::ranges::count_if(remotes_, [](const auto& item) { return !item.second->has_streams(); });
  if (static_cast<std::size_t>(strangers) >= kMaxStrangers) return;
  remotes_.emplace(id, std::make_unique<Remote>(shared_, id, base::to_strings(*urls), /*with_streams=*/false));
}

void Peers::serve_pipeline(const rpc::HttpRequest& request, Reply reply) {
  auto message = decode_one(request.body);
  if (!message) {
    logger_.warn("failed to unmarshal Raft message", {{"local-member-id", to_hex(shared_.identity.member)}, base::LogField(message.error())});
    return reply.send(rpc::plain_error(400, "error unmarshalling raft message"));
  }
  if (*message) {
    if (auto refused = refuse_message((*message)->from, (*message)->to)) return reply.send(std::move(*refused));
    if (Remote* const remote = find((*message)->from)) {
      shared_.metrics.received((*message)->from, request.body.size());
      remote->doubt_streams();
    }
    node_.receive(std::move(**message));
  }
  reply.send({.status = 204});
}

void Peers::serve_stream(const rpc::HttpRequest& request, Reply reply) {
  const auto wanted = read_stream_path(request.path);
  if (!wanted) return reply.send(rpc::plain_error(404, wanted.error().detail));
  if (auto refused = refuse_stream(request, wanted->reader)) return reply.send(std::move(*refused));
  Remote& remote = *find(wanted->reader);  // a member, or it would have been refused
  const auto number = std::make_shared<std::uint64_t>(0);
  rpc::StreamEvents events;
  events.on_writable = [this, id = wanted->reader, kind = wanted->kind] {
    if (Remote* const there = find(id)) there->writable(kind);
  };
  const auto lost = [this, id = wanted->reader, kind = wanted->kind, number] {
    if (Remote* const there = find(id)) there->lost(kind, *number);
  };
  events.on_cancel = lost;
  events.on_half_close = lost;
  reply.responder().set_events(std::move(events));
  *number = remote.attach(wanted->kind, request, reply.begin());
  note_activity();
}

std::optional<rpc::HttpResponse> Peers::refuse_stream(const rpc::HttpRequest& request,
                                                      MemberId from) {
  const base::LogField self("local-member-id", to_hex(shared_.identity.member));
  const base::LogField handler("remote-peer-id-stream-handler", to_hex(shared_.identity.member));
  const base::LogField sender("remote-peer-id-from", to_hex(from));
  const base::LogField cluster("cluster-id", to_hex(shared_.identity.cluster));
  if (is_removed(from)) {
    logger_.warn("rejected stream from remote peer because it was removed",
                 {self, handler, sender});
    return rpc::HttpResponse{.status = 410};
  }
  const Remote* const remote = find(from);
  if (remote == nullptr || !remote->has_streams()) {
    add_from_request(request);
    logger_.warn("failed to find remote peer in cluster", {self, handler, sender, cluster});
    return rpc::plain_error(404, "error sender not found");
  }
  const auto to = request.header("x-raft-to");
  if (to == to_hex(shared_.identity.member)) return std::nullopt;
  logger_.warn("ignored streaming request; ID mismatch",
               {self, handler, {"remote-peer-id-header", to}, sender, cluster});
  return rpc::plain_error(412, "to field mismatch");
}

void Peers::serve_snapshot(const rpc::HttpRequest& request, Reply reply) {
  if (!request.streams_body) return reply.send(rpc::plain_error(400, "a snapshot comes over HTTP/1.1"));
  const auto check = [this](MemberId from, MemberId to) { return refuse_message(from, to); };
  std::make_shared<SnapshotIntake>(shared_, SnapshotIntake::Parts{node_.begin_receiving, node_.receive, check})->begin(std::move(reply));
}

void Peers::serve_probe(rpc::HttpResponder responder) {
  std::string json = "{\"OK\":true,\"Now\":\"" + base::utc_time(loop_.clock().wall_ns()) + "\"}\n";
  std::move(responder).respond({.status = 200, .headers = {{"Content-Type", "application/json"}}, .body = base::Rope(std::move(json))});
}

}  // namespace etcd::peer
