#include "api/services/membership_changes.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "cluster/member_text.h"
#include "cluster/membership.h"
#include "node/peers/survey.h"

namespace etcd::api {

namespace {

constexpr std::int64_t kHealthIntervalNs = 5'000'000'000;

std::vector<cluster::Member> voters_of(const cluster::View& view) {
  std::vector<cluster::Member> voters;
  std::ranges::copy_if(view.members, std::back_inserter(voters), [](const cluster::Member& member) { return !member.is_learner; });
  return voters;
}

// Logs the numbers behind a refusal. `voters` are those that there would be after the change.
void log_few_started(std::string_view change, const std::vector<cluster::Member>& voters,
                     const node::NodeStatus& status, base::Logger& logger) {
  logger.warn(
      "rejecting member " + std::string(change) + "; started member will be less than quorum",
      {{"number-of-started-member", std::ranges::count_if(voters, &cluster::Member::is_started)},
       {"quorum", voters.size() / 2 + 1},
       {"cluster-id", cluster::to_hex(status.cluster_id)},
       {"local-member-id", cluster::to_hex(status.member_id)}});
}

// What a leader's answer to a promotion that was passed on to it means; kNotLeader: it has not decided. Members differ in what they put ahead of these
// texts ("etcdserver: "), and the second one is the beginning of the first.
Errc promote_error(const node::PeerResponse& answer) {
  const auto says = [&](Errc code) {
    const std::string text = text_of(Error{code});
    return answer.body.find(text.substr(text.find(": ") + 2)) != std::string::npos;
  };
  for (const Errc code : {Errc::kLearnerNotReady, Errc::kMemberNotLearner}) {
    if (answer.status == 412 && says(code)) return code;
  }
  return answer.status == 404 ? Errc::kMemberNotFound : Errc::kNotLeader;
}

}  // namespace

std::string promotion_text(const Error& error) {
  switch (error.code) {
    case Errc::kMemberNotFound: return "membership: ID not found";
    case Errc::kMemberNotLearner: return "membership: can only promote a learner member";
    default: return text_of(error);
  }
}

MembershipChanges::MembershipChanges(Context& context, base::Metrics& metrics)
    : lanes_(context.lanes),
      node_(context.node),
      options_(context.options),
      clock_(context.clock),
      logger_(context.logger),
      metrics_(metrics),
      promotions_(metrics.counter("etcd_server_learner_promote_successes", "The total number of successful learner promotions while this member is leader.")) {}

// Those that are another leader's business are counted there.
void MembershipChanges::count_promotion(const Status& outcome) {
  if (outcome) return promotions_.add();
  if (outcome.error().code == Errc::kNotLeader) return;
  metrics_
      .counter("etcd_server_learner_promote_failures", "The total number of failed learner promotions (likely learner not ready) while this member is leader.",
               {{"Reason", promotion_text(outcome.error())}})
      .add();
}

// This member counts; the others if they have answered for long enough.
std::size_t MembershipChanges::connected(const std::vector<cluster::Member>& voters,
                                         const Ids& full) const {
  const std::int64_t since_ns = clock_.monotonic_ns() - kHealthIntervalNs;
  const MemberId self = node_.status().member_id;
  return static_cast<std::size_t>(std::ranges::count_if(voters, [&](const cluster::Member& voter) {
    if (std::ranges::count(full, voter.id) > 0) return false;
    if (voter.id == self) return true;
    const std::int64_t active_ns = options_.peers.active_since_ns ? options_.peers.active_since_ns(voter.id) : 0;
    return active_ns != 0 && active_ns < since_ns;
  }));
}

rpc::Wait<std::vector<node::MemberReport>> MembershipChanges::survey(
    const std::vector<cluster::Member>& members) const {
  return lanes_.here().survey(members,
                              {.urls = {},
                               .target = std::string(node::kProgressPath),
                               .timeout = std::chrono::nanoseconds(options_.election_timeout_ns)});
}

// A voter with a full disk answers, but stops taking entries while the others are a quorum. It
// would miss the change that makes it necessary. Under the alarm, all voters take entries.
rpc::Task<MembershipChanges::Ids> MembershipChanges::find_full_voters() const {
  std::vector<cluster::Member> voters = voters_of(*node_.cluster());
  Ids full;
  if (!options_.strict_reconfig_check || voters.size() < 3 || node_.db_status().has_full_disks)
    co_return full;
  std::erase_if(voters, [&](const cluster::Member& voter) { return connected({voter}) == 0; });
  const auto reports = co_await survey(voters);
  for (const node::MemberReport& report : reports.value_or(std::vector<node::MemberReport>())) {
    if (report.state && report.state->has_full_disk) full.push_back(report.member.id);
  }
  co_return full;
}

// Each member checks its own --max-learners when it applies the addition. A member with a lower
// limit than the others would miss the learner, so the members are asked first.
rpc::Task<Status> MembershipChanges::check_learner_limits() const {
  std::vector<cluster::Member> members = node_.cluster()->members;
  const auto learners = std::ranges::count(members, true, &cluster::Member::is_learner);
  if (learners == 0) co_return Status();
  std::erase_if(members, [&](const auto& one) { return one.id == node_.status().member_id; });
  CO_TRY_ASSIGN(const auto reports, co_await survey(members));
  for (const node::MemberReport& report : reports) {
    const std::uint64_t limit = report.state ? report.state->max_learners : 0;
    if (limit == 0 || std::cmp_less(learners, limit)) continue;
    logger_.warn("rejecting member add request; another member allows no more learners",
                 {{"remote-member-id", cluster::to_hex(report.member.id)}, {"max-learners", limit}});
    co_return fail(Errc::kTooManyLearners);
  }
  co_return Status();
}

Status MembershipChanges::may_add(const cluster::Member& member, const Ids& full) const {
  if (!options_.strict_reconfig_check) return {};
  const auto view = node_.cluster();
  std::vector<cluster::Member> voters = voters_of(*view);
  if (!member.is_learner && !cluster::may_add_voter(view->members)) {
    voters.push_back(member);
    log_few_started("add", voters, node_.status(), logger_);
    return fail(Errc::kMemberNotEnoughStarted);
  }
  if (member.is_learner && node_.status().is_alone) return {};
  // The new member does not work yet, but counts.
  if (voters.size() > 1 && connected(voters, full) < (voters.size() + 1) / 2 + 1)
    return fail(Errc::kUnhealthy);
  return {};
}

Status MembershipChanges::may_remove(MemberId id, Ids full) const {
  if (!options_.strict_reconfig_check) return {};
  const auto view = node_.cluster();
  const cluster::Member* const member = view->find(id);
  if (member != nullptr && member->is_learner) return {};
  std::vector<cluster::Member> voters = voters_of(*view);
  if (!cluster::may_remove_voter(view->members, id)) {
    std::erase_if(voters, [&](const cluster::Member& voter) { return voter.id == id; });
    log_few_started("remove", voters, node_.status(), logger_);
    return fail(Errc::kMemberNotEnoughStarted);
  }
  // One that is down is no part of the quorum that works.
  const bool is_down = !options_.peers.active_since_ns || options_.peers.active_since_ns(id) == 0;
  if (id != node_.status().member_id && is_down) return {};
  std::erase(full, id);
  if (connected(voters, full) < 2 + (voters.size() - 1) / 2) return fail(Errc::kUnhealthy);
  return {};
}

rpc::Task<Status> MembershipChanges::add(cluster::Member member, std::int64_t deadline_ns) {
  Ids full;
  if (member.is_learner) CO_TRY(co_await check_learner_limits());
  if (!member.is_learner) full = co_await find_full_voters();
  if (const Status may = may_add(member, full); !may) {
    const bool few_started = may.error().code == Errc::kMemberNotEnoughStarted;
    logger_.warn(few_started ? "rejecting member add request; not enough healthy members"
                             : "rejecting member add request; local member has not been connected to "
                               "majority peers, reconfigure breaks active quorum",
                 {{"local-member-id", cluster::to_hex(node_.status().member_id)},
                  {"requested-member-add", cluster::member_text(member)},
                  base::LogField(may.error())});
    co_return may;
  }
  const auto type = member.is_learner ? raft::ConfChangeType::kAddLearnerNode : raft::ConfChangeType::kAddNode;
  co_return co_await change(type, member.id, cluster::member_json(member), deadline_ns);
}

// The second line names the member in another field, as in etcd.
void MembershipChanges::log_no_removal(MemberId id, const Error& why) const {
  const base::LogField self("local-member-id", cluster::to_hex(node_.status().member_id));
  if (why.code == Errc::kMemberNotEnoughStarted) {
    return logger_.warn("rejecting member remove request; not enough healthy members",
                        {self, {"requested-member-remove-id", cluster::to_hex(id)}, base::LogField(why)});
  }
  logger_.warn("rejecting member remove request; local member has not been connected to all peers, "
               "reconfigure breaks active quorum",
               {self,
                {"requested-member-remove", cluster::to_hex(id)},
                {"active-peers", connected(voters_of(*node_.cluster()))},
                base::LogField(why)});
}

rpc::Task<Status> MembershipChanges::remove(MemberId id, std::int64_t deadline_ns) {
  const Ids full = co_await find_full_voters();
  if (const Status may = may_remove(id, full); !may) {
    log_no_removal(id, may.error());
    co_return may;
  }
  co_return co_await change(raft::ConfChangeType::kRemoveNode, id, {}, deadline_ns);
}

rpc::Wait<> MembershipChanges::update(const cluster::Member& member, std::int64_t deadline_ns) {
  return change(raft::ConfChangeType::kUpdateNode, member.id, cluster::member_json(member),
                deadline_ns);
}

Status MembershipChanges::may_promote(MemberId id) const {
  if (!options_.strict_reconfig_check || cluster::may_promote(node_.cluster()->members)) return {};
  const Error few{Errc::kMemberNotEnoughStarted};
  std::vector<cluster::Member> voters = voters_of(*node_.cluster());
  voters.push_back({.id = id, .name = "promoted"});
  log_few_started("promote", voters, node_.status(), logger_);
  logger_.warn("rejecting member promote request; not enough healthy members",
               {{"local-member-id", cluster::to_hex(node_.status().member_id)},
                {"requested-member-remove-id", cluster::to_hex(id)},
                base::LogField(few)});
  return fail(few);
}

rpc::Task<Status> MembershipChanges::promote_here(MemberId id, std::int64_t deadline_ns) {
  Status outcome = co_await lanes_.here().wait_for(
      [&](auto resume) { node_.check_learner(id, std::move(resume)); });
  if (outcome) outcome = may_promote(id);
  if (outcome) {
    const std::string json = cluster::member_change_json({.member = {.id = id}, .is_promote = true});
    outcome = co_await change(raft::ConfChangeType::kAddNode, id, json, deadline_ns);
  }
  count_promotion(outcome);
  co_return outcome;
}

rpc::Task<Result<std::vector<cluster::Member>>> MembershipChanges::promote(
    MemberId id, std::string token, std::int64_t deadline_ns) {
  const Status here = co_await promote_here(id, deadline_ns);
  const auto view = node_.cluster();
  if (here) co_return view->members;
  if (here.error().code != Errc::kNotLeader) co_return fail(here.error());
  if (!options_.peers.ask) co_return fail(Errc::kNoLeader);
  const cluster::Member* const leader = view->find(node_.status().leader);
  if (leader == nullptr) co_return fail(Errc::kNotLeader);
  const std::int64_t left_ns = deadline_ns - clock_.monotonic_ns();
  const node::PeerRequest request{
      .urls = leader->peer_urls,
      .method = "POST",
      .target = "/members/promote/" + std::to_string(id.value),
      .fields = token.empty() ? rpc::HttpFields() : rpc::HttpFields{{"Authorization", token}},
      .timeout = std::chrono::nanoseconds(
          std::clamp<std::int64_t>(left_ns, 1, options_.request_timeout_ns))};
  const auto answer = co_await lanes_.here().ask_peer(request);
  if (!answer) co_return fail(Errc::kNotLeader);
  if (answer->status != 200) co_return fail(promote_error(*answer));
  co_return cluster::parse_member_list(answer->body);
}

// It succeeds once this member has applied the change.
rpc::Wait<> MembershipChanges::change(raft::ConfChangeType type, MemberId id, std::string context,
                                      std::int64_t deadline_ns) {
  return lanes_.here().wait_for([&](auto resume) {
    node_.change_membership(
        {.id = 0, .type = type, .node_id = id, .context = base::SharedBytes(std::move(context))},
        deadline_ns, std::move(resume));
  });
}

}  // namespace etcd::api
