#include "member/lifecycle/shrink_on_stop.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/url.h"
#include "node/peers/survey.h"
#include "policy/running_member.h"

namespace etcd::member {

namespace {

constexpr std::chrono::seconds kShrinkTimeout{18};
// A kubelet updates a mounted Secret every 60 to 90 seconds.
constexpr std::chrono::seconds kWantedListTimeout{100};
// Members that get their signals within this time stop at once, and not in turn.
constexpr std::chrono::milliseconds kSameTime{500};
constexpr std::chrono::seconds kLingerTimeout{5};
constexpr std::chrono::seconds kShrinkStepTimeout{3};
// If all members are being stopped, the first one gets its signal within this time.
constexpr std::chrono::seconds kSignalSpread{2};
constexpr std::chrono::milliseconds kShrinkPause{200};

// Calls `begin` with a callback, and returns its argument, or nothing after a timeout.
template <typename Value, typename Begin>
std::optional<Value> await_callback(Begin begin) {
  const auto promise = std::make_shared<std::promise<Value>>();
  std::future<Value> future = promise->get_future();
  begin([promise](Value value) { promise->set_value(std::move(value)); });
  if (future.wait_for(kShrinkStepTimeout) != std::future_status::ready) return std::nullopt;
  return future.get();
}

Presence presence_in(const node::MemberReport& report, bool has_dialled_in) {
  // An old address may lead nowhere, or to another process.
  const bool has_answered = report.state ? report.own_state() != nullptr : report.is_reachable;
  if (!has_answered && has_dialled_in) return Presence::kSilent;
  if (!policy::is_taking_part(report)) return Presence::kAbsent;
  switch (report.state ? report.state->stopping : node::Stopping::kNo) {
    case node::Stopping::kNo: return Presence::kRunning;
    case node::Stopping::kSoon: return Presence::kExiting;
    case node::Stopping::kAfterRemoval: return Presence::kWaiting;
  }
  return Presence::kRunning;
}

}  // namespace

// The member announces before it asks, so of two that stop at once, one at least sees the other.
void ShrinkOnStop::run(const std::optional<WantedList>& own_list) {
  using enum ShrinkStep::Kind;
  using std::chrono::steady_clock;
  const auto began = steady_clock::now();
  auto awaited_list = began;  // The timeouts of the other steps begin here.
  dependencies_.announced = node::Stopping::kSoon;
  if (!own_list && dependencies_.node.cluster()->members.size() > 2)
    std::this_thread::sleep_for(kSameTime);
  bool has_warned = false;
  while (!dependencies_.is_removed) {
    std::vector<Voter> voters = survey_voters();
    if (own_list) mark_wanted(voters, *own_list);
    const bool has_silent = std::ranges::count(voters, Presence::kSilent, &Voter::presence) > 0;
    if (has_silent && !std::exchange(has_warned, true))
      dependencies_.logger.warn("a member is connected, but does not answer at its peer URLs");
    const node::NodeStatus status = dependencies_.node.status();
    ShrinkStep step = plan_shrink({voters, status.member_id, status.leader, own_list.has_value()});
    if (step.kind == kAwaitList) {
      if (std::exchange(awaited_list, steady_clock::now()) == began)
        dependencies_.logger.info("stopping would cost the quorum; waiting for the wanted list");
      if (awaited_list - began > kWantedListTimeout)
        return dependencies_.logger.info("this member is still wanted; stopping without leaving");
    }
    // One slow answer must not end a long wait.
    if (step.kind == kExit && awaited_list != began) step.kind = kLinger;
    const auto elapsed = steady_clock::now() - awaited_list;
    if (step.kind == kExit || (step.kind == kLinger && elapsed > kLingerTimeout)) return;
    if (elapsed > kShrinkTimeout)
      return dependencies_.logger.warn("failed to leave the cluster in time");
    if (step.kind == kBegin) {
      dependencies_.logger.info("the last members are stopping; leaving the cluster with them");
      dependencies_.announced = node::Stopping::kAfterRemoval;
      std::this_thread::sleep_for(kSignalSpread);
    }
    if (step.kind == kMoveLeader) move_leader(voters);
    if (step.kind == kRemove) remove(step.member);
    std::this_thread::sleep_for(kShrinkPause);
  }
}

// A list counts only if it names a running voter: any other list is not of this cluster.
void ShrinkOnStop::mark_wanted(std::vector<Voter>& voters, const WantedList& own_list) const {
  std::vector<WantedList> lists = {own_list};
  for (Voter& voter : voters) {
    voter.is_wanted = true;
    if (voter.presence != Presence::kRunning) continue;
    if (auto list = ask_for_list(voter.id)) lists.push_back(std::move(*list));
  }
  for (const WantedList& list : lists) {
    const auto is_listed = [&](const Voter& one) { return std::ranges::count(list, one.name) > 0; };
    const auto stays = [&](const Voter& one) {
      return one.presence == Presence::kRunning && is_listed(one);
    };
    if (std::ranges::none_of(voters, stays)) continue;
    for (Voter& voter : voters) voter.is_wanted = voter.is_wanted && is_listed(voter);
  }
}

std::optional<WantedList> ShrinkOnStop::ask_for_list(MemberId id) const {
  const auto view = dependencies_.node.cluster();
  const cluster::Member* const member = view->find(id);
  if (member == nullptr) return std::nullopt;
  const auto answer = await_callback<Result<node::PeerResponse>>([&](auto done) {
    dependencies_.ask({.urls = member->peer_urls, .target = std::string(kWantedPath)},
                      std::move(done));
  });
  if (!answer || !*answer || (*answer)->status != 200) return std::nullopt;
  const auto names = base::split((*answer)->body, '\n');
  return WantedList(names.begin(), names.end());
}

// The result is empty if the survey does not end, and the member then exits.
std::vector<Voter> ShrinkOnStop::survey_voters() const {
  const node::NodeStatus status = dependencies_.node.status();
  const bool waits = dependencies_.announced == node::Stopping::kAfterRemoval;
  std::vector<Voter> voters;
  std::vector<cluster::Member> others;
  const auto view = dependencies_.node.cluster();
  for (const cluster::Member& member : view->members) {
    if (member.is_learner) continue;
    if (member.id == status.member_id) {
      voters.push_back({member.id, member.name, waits ? Presence::kWaiting : Presence::kExiting});
    } else {
      others.push_back(member);
    }
  }
  const auto reports = await_callback<std::vector<node::MemberReport>>([&](auto done) {
    node::survey(dependencies_.ask, status.cluster_id, others, std::move(done));
  });
  if (!reports) return {};
  for (const node::MemberReport& report : *reports) {
    const Presence presence = presence_in(report, has_dialled_in(report.member.id));
    voters.push_back({report.member.id, report.member.name, presence});
  }
  return voters;
}

bool ShrinkOnStop::has_dialled_in(MemberId id) const {
  const auto answer = await_callback<bool>([&](const auto& done) {
    dependencies_.peer_loop.post(
        [&peers = dependencies_.peers, id, done] { done(peers.has_dialled_in(id)); });
  });
  return answer.value_or(true);
}

// The next round shows the outcome of this step and of a removal.
void ShrinkOnStop::move_leader(const std::vector<Voter>& voters) const {
  const auto ranked = await_callback<std::vector<MemberId>>(
      [&](auto done) { dependencies_.node.rank_successors(std::move(done)); });
  if (!ranked) return;
  const auto to = std::ranges::find_if(*ranked, [&](MemberId id) {
    const auto voter = std::ranges::find(voters, id, &Voter::id);
    return voter != voters.end() && voter->presence == Presence::kRunning;
  });
  if (to == ranked->end()) return;
  const auto deadline =
      std::chrono::nanoseconds(dependencies_.clock.monotonic_ns()) + kShrinkStepTimeout;
  (void)await_callback<Status>(
      [&](auto done) { dependencies_.node.move_leader(*to, deadline.count(), std::move(done)); });
}

void ShrinkOnStop::remove(MemberId id) const {
  dependencies_.logger.warn("removing a stopping member",
                            {{"removed-member-id", cluster::to_hex(id)}});
  (void)await_callback<Status>([&](auto done) {
    dependencies_.node.change_membership(
        {.type = raft::ConfChangeType::kRemoveNode, .node_id = id, .context = {}}, 0,
        std::move(done));
  });
}

}  // namespace etcd::member
