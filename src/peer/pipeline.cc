#include "peer/pipeline.h"

#include <algorithm>
#include <utility>

#include "raft/message_codec.h"

namespace etcd::peer {

namespace {

constexpr std::size_t kMaxWaitingPosts = 64;
constexpr std::size_t kPostsAtOnce = 4;
constexpr std::int64_t kSoonNs = 500'000'000;  // one that is not answered by then is none of these any more
constexpr std::int64_t kPaceNs = 100'000'000;  // between two at most, whatever is under way
constexpr std::size_t kMostPosts = 64;         // all together; the oldest makes room
constexpr std::size_t kMaxTextBytes = 1024;
constexpr std::int64_t kPostNs = 10 * rpc::kSecond;

// etcd also answers 403 to a message for somebody else, which comes of a URL that leads to another member than it should.
bool says_removed(int status, std::string_view text) { return status == 403 && text.find("removed member") != std::string_view::npos; }

}  // namespace

Status post_outcome(Shared& shared, MemberId remote, int status, std::string_view text, std::string_view cluster) {
  text = text.substr(0, text.find('\n'));
  if (status == 204) return {};
  if (says_removed(status, text)) return fail(Errc::kMemberNotFound, "the member has been permanently removed from the cluster");
  if (status != 412) return fail(Errc::kInvalid, "unexpected http status " + std::string(rpc::reason_phrase(status)) + ": " + std::string(text));
  if (text == "cluster ID mismatch") {
    shared.logger.error("request sent was ignored due to cluster ID mismatch",
                        {{"remote-peer-id", to_hex(remote)},
                         {"remote-peer-cluster-id", cluster},
                         {"local-member-cluster-id", to_hex(shared.identity.cluster)}});
  } else {
    shared.logger.error("request sent was ignored by peer", {{"remote-peer-id", to_hex(remote)}});
  }
  return fail(Errc::kInvalid, std::string(text));
}

bool Pipeline::send(raft::Message message) {
  const bool has_room = waiting_.size() < kMaxWaitingPosts;
  if (!has_room) drop_oldest();
  waiting_.push_back(std::move(message));
  post_waiting();
  return has_room;
}

void Pipeline::drop_oldest() {
  const auto is_sent_again = [](const raft::Message& message) {
    return !std::holds_alternative<raft::Proposal>(message.body);
  };
  const auto oldest = std::ranges::find_if(waiting_, is_sent_again);
  waiting_.erase(oldest == waiting_.end() ? waiting_.begin() : oldest);
}

bool Pipeline::may_post() const {
  const std::int64_t now_ns = shared_.network.loop().now_ns();
  if (posts_.empty() || now_ns - posts_.back().begun_ns >= kPaceNs) return true;
  const std::int64_t soon_ns = now_ns - kSoonNs;
  const auto fresh = std::ranges::count_if(posts_, [&](const Post& post) { return post.begun_ns > soon_ns; });
  return static_cast<std::size_t>(fresh) < kPostsAtOnce;
}

void Pipeline::post_waiting() {
  while (!waiting_.empty() && may_post()) post_next();
  if (waiting_.empty()) return next_.cancel();
  shared_.network.loop().timers().start(next_, posts_.back().begun_ns + kPaceNs);
}

void Pipeline::post_next() {
  raft::Message message = std::move(waiting_.front());
  waiting_.pop_front();
  const auto url = remote_.picker_.pick();
  if (!url) return shared_.outlets.unreachable(remote_.id());
  rpc::ClientRequest request{
      .method = "POST",
      .target = std::string(is_bound_proposal(message) ? kBoundProposalPath : "/raft"),
      .fields = request_fields(shared_.identity)};
  request.fields.emplace_back("Content-Type", "application/protobuf");
  raft::encode(message, request.body);
  if (posts_.size() >= kMostPosts) {
    posts_.pop_front();
    shared_.outlets.unreachable(remote_.id());
  }
  const auto post = posts_.insert(posts_.end(), Post());
  post->url = remote_.picker_.picked();
  post->bytes = request.body.size();
  post->begun_ns = shared_.network.loop().now_ns();
  const bool is_own = message.from == shared_.identity.member;
  if (is_own && std::holds_alternative<raft::Proposal>(message.body)) {
    post->proposal = std::move(message);
  }
  rpc::ClientEvents events;
  events.on_head = [post](int status, const rpc::Metadata& fields) {
    post->status = status;
    post->cluster = fields.find("x-etcd-cluster-id").value_or("");
  };
  events.on_body = [post](std::string bytes) {
    if (post->text.size() < kMaxTextBytes) post->text += bytes;
  };
  events.on_end = [this, post](Status outcome) { ended(post, outcome); };
  post->call = std::make_unique<Call>(shared_.network, *url, std::move(request),
                                      rpc::ClientLimits{.connect_ns = shared_.network.dial_ns(), .total_ns = kPostNs}, std::move(events));
}

void Pipeline::ended(std::list<Post>::iterator post, const Status& connection) {
  const Status outcome = connection ? post_outcome(shared_, remote_.id(), post->status, post->text, post->cluster) : connection;
  const std::size_t bytes = post->bytes;
  const std::size_t url = post->url;
  const bool is_refused = !connection && connection.error().code == Errc::kRefused;
  // The member has been swapped for a program that does not know bound proposals.
  const bool is_unknown =
      post->status == 404 && post->proposal && is_bound_proposal(*post->proposal);
  if (is_unknown) remote_.takes_bound_proposals_ = false;
  if ((is_refused || is_unknown) && post->proposal) keep_refused(std::move(*post->proposal));
  posts_.erase(post);
  if (outcome) {
    remote_.activity_.active();
    shared_.metrics.sent(remote_.id(), bytes);
  } else {
    shared_.metrics.failed_to_send(remote_.id());
    remote_.activity_.inactive("write", "pipeline", outcome.error());
    remote_.picker_.failed(url);
    shared_.outlets.unreachable(remote_.id());
  }
  post_waiting();
  const bool was_removed = !outcome && outcome.error().code == Errc::kMemberNotFound;
  if (was_removed && remote_.has_streams()) shared_.outlets.stop();
}

// For a moment, or raft would send it here again and again.
void Pipeline::keep_refused(raft::Message proposal) {
  if (refused_.size() >= kMaxWaitingPosts) return;
  proposal.to = shared_.identity.member;
  refused_.push_back(std::move(proposal));
  if (return_.started()) return;
  shared_.network.loop().timers().start(return_, shared_.network.loop().now_ns() + kPaceNs);
}

void Pipeline::return_refused() {
  for (raft::Message& proposal : std::exchange(refused_, {})) {
    shared_.outlets.deliver(std::move(proposal));
  }
}

}  // namespace etcd::peer
