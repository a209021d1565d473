#include "api/loop/leader_leases.h"

#include <algorithm>
#include <utility>

#include "api/loop/lease_messages.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kAgainNs = 50'000'000;

node::LeaseDescription renewed_for(std::int64_t ttl_s) { return {.left_s = ttl_s, .granted_s = ttl_s, .keys = {}}; }

std::string request_of(LeaseId id, std::optional<LeaderLeases::Keys> keys) {
  if (!keys) return base::to_proto(client::LeaseKeepAliveRequest{id.value});
  const client::LeaseTimeToLiveRequest request{id.value, keys == LeaderLeases::Keys::kInclude};
  return wrap_lease_message(base::to_proto(request));
}

}  // namespace

LeaderLeases::LeaderLeases(std::unique_ptr<node::LeaseQuestions> here, node::Node& node,
                           const Options& options, rpc::Loop& loop,
                           std::atomic<std::size_t>& of_all_lanes)
    : here_(std::move(here)),
      node_(node),
      options_(options),
      loop_(loop),
      of_all_lanes_(of_all_lanes),
      timer_([this] { look_again(); }) {}

void LeaderLeases::renew(const rpc::Client& client, LeaseId id,
                         base::UniqueFunction<void(Result<std::int64_t>)> done) {
  const std::int64_t deadline_ns = loop_.now_ns() + options_.request_timeout_ns;
  here_->renew(id, [this, client = client.id, id, deadline_ns,
                    done = std::move(done)](const Result<std::int64_t>& ttl_s) mutable {
    if (!is_for_leader(ttl_s)) return done(ttl_s);  // by far the most
    auto renewed = [done = std::move(done)](const Result<node::LeaseDescription>& lease) mutable {
      lease ? done(lease->left_s) : done(fail(lease.error()));
    };
    ask_leader(
        std::make_shared<Question>(Question{client, id, {}, deadline_ns, std::move(renewed)}));
  });
}

void LeaderLeases::describe(const rpc::Client& client, LeaseId id, Keys keys,
                            base::UniqueFunction<void(Result<node::LeaseDescription>)> done) {
  ask_here(std::make_shared<Question>(Question{
      client.id, id, keys, loop_.now_ns() + options_.request_timeout_ns, std::move(done)}));
}

void LeaderLeases::ask_here(const SharedQuestion& question) {
  if (question->keys) {
    return here_->describe(question->id, *question->keys,
                           [this, question](Result<node::LeaseDescription> answer) { on_own_answer(question, std::move(answer)); });
  }
  here_->renew(question->id, [this, question](const Result<std::int64_t>& ttl_s) {
    on_own_answer(question, ttl_s ? Result<node::LeaseDescription>(renewed_for(*ttl_s)) : fail(ttl_s.error()));
  });
}

void LeaderLeases::on_own_answer(const SharedQuestion& question, Result<node::LeaseDescription> answer) {
  is_for_leader(answer) ? ask_leader(question) : question->done(std::move(answer));
}

void LeaderLeases::ask_leader(const SharedQuestion& question) {
  waiting_.push(question->client, question);
  send_waiting();
}

void LeaderLeases::send_waiting() {
  const node::NodeStatus status = node_.status();
  // Answers of a former leader count no more.
  if (std::exchange(leader_, status.leader) != status.leader) {
    places_ = kFirstPlaces;
    of_all_lanes_ -= with_leader_.size();
    for (const auto& [number, question] : std::exchange(with_leader_, {})) ask_again_later(question);
  }
  const auto view = node_.cluster();
  const cluster::Member* const leader = status.leader == status.member_id ? nullptr : view->find(status.leader);
  const auto is_late = [&](const SharedQuestion& question) { return loop_.now_ns() >= question->deadline_ns; };
  while (!waiting_.empty() &&
         with_leader_.size() < (of_all_lanes_ < kSharedPlaces ? places_ : kGuaranteedPlaces)) {
    const SharedQuestion question = *waiting_.pop();
    leader != nullptr && !is_late(question) ? send(question, *leader) : ask_again_later(question);
  }
}

void LeaderLeases::send(const SharedQuestion& question, const cluster::Member& leader) {
  const std::uint64_t number = ++sent_;
  with_leader_.emplace(number, question);
  ++of_all_lanes_;
  start_timer();
  options_.peers.ask({.urls = leader.peer_urls,
                      .method = "POST",
                      .target = question->keys ? kLeaseInternalPath : kLeasesPath,
                      .fields = {{"Content-Type", "application/protobuf"}},
                      .body = request_of(question->id, question->keys),
                      .timeout = std::chrono::nanoseconds(question->deadline_ns - loop_.now_ns())},
                     [this, number](Result<node::PeerResponse> answer) {
                       loop_.post([this, number, answer = std::move(answer)] { on_leaders_answer(number, answer); });
                     });
}

void LeaderLeases::on_leaders_answer(std::uint64_t number,
                                     const Result<node::PeerResponse>& answer) {
  const auto found = with_leader_.find(number);
  if (found == with_leader_.end()) return;
  const SharedQuestion question = std::move(found->second);
  with_leader_.erase(found);
  --of_all_lanes_;
  if (answer && !waiting_.empty()) places_ = std::min(places_ + 1, kMostPlaces);
  if (answer && answer->status == 404) {
    question->done(fail(Errc::kLeaseNotFound));
  } else if (answer && answer->status == 200) {
    question->done(read(*question, answer->body));
  } else {
    ask_again_later(question);
  }
  send_waiting();
}

void LeaderLeases::ask_again_later(const SharedQuestion& question) {
  if (loop_.now_ns() >= question->deadline_ns) return question->done(fail(Errc::kTimeout));
  again_.push_back(question);
  start_timer();
}

void LeaderLeases::start_timer() {
  if (!timer_.started()) loop_.timers().start(timer_, loop_.now_ns() + kAgainNs);
}

void LeaderLeases::look_again() {
  const auto is_late = [&](const auto& question) {
    return loop_.now_ns() >= question->deadline_ns;
  };
  for (const SharedQuestion& question : waiting_.take_while(is_late)) {
    question->done(fail(Errc::kTimeout));
  }
  send_waiting();
  for (const SharedQuestion& question : std::exchange(again_, {})) ask_here(question);
  if (!with_leader_.empty()) start_timer();
}

// An answer that can't be read, or is about another lease, says nothing.
Result<node::LeaseDescription> LeaderLeases::read(const Question& question, std::string_view response) {
  if (question.keys) {
    auto lease = unwrap_lease_message<client::LeaseTimeToLiveResponse>(response);
    if (lease && lease->ID == question.id.value)
      return node::LeaseDescription{lease->TTL, lease->grantedTTL, std::move(lease->keys)};
  } else {
    const auto renewed = base::from_proto<client::LeaseKeepAliveResponse>(response);
    if (renewed && renewed->ID == question.id.value) return renewed_for(renewed->TTL);
  }
  return fail(Errc::kUnknownOutcome);
}

}  // namespace etcd::api
