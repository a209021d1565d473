#include "api/membership_changes.h"

#include <algorithm>
#include <memory>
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

MembershipChanges::MembershipChanges(node::Node& node, const Options& options, base::Metrics& metrics, base::Clock& clock, base::Logger& logger)
    : node_(node),
      options_(options),
      clock_(clock),
      logger_(logger),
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

// A voter with a full disk answers, but stops taking entries while the others are a quorum. It
// would miss the change that makes it necessary. Under the alarm, all voters take entries.
void MembershipChanges::find_full_voters(base::UniqueFunction<void(const Ids&)> then) const {
  std::vector<cluster::Member> voters = voters_of(*node_.cluster());
  if (!options_.strict_reconfig_check || !options_.peers.ask || voters.size() < 3 ||
      node_.db_status().has_full_disks) {
    return then({});
  }
  std::erase_if(voters, [&](const cluster::Member& voter) { return connected({voter}) == 0; });
  const auto done = [then = std::make_shared<decltype(then)>(std::move(then))](
                        const std::vector<node::MemberReport>& reports) {
    Ids full;
    for (const node::MemberReport& report : reports) {
      if (report.state && report.state->has_full_disk) full.push_back(report.member.id);
    }
    (*then)(full);
  };
  node::survey(options_.peers.ask, node_.status().cluster_id, voters, done,
               {.urls = {},
                .target = std::string(node::kProgressPath),
                .timeout = std::chrono::nanoseconds(options_.election_timeout_ns)});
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

void MembershipChanges::add(const cluster::Member& member, std::int64_t deadline_ns, Done done) {
  if (member.is_learner) return add_learner(member, deadline_ns, std::move(done));
  find_full_voters([this, member, deadline_ns, done = std::move(done)](const Ids& full) mutable {
    add(member, full, deadline_ns, std::move(done));
  });
}

// Each member checks its own --max-learners when it applies the addition. A member with a lower
// limit than the others would miss the learner, so the members are asked first.
void MembershipChanges::add_learner(const cluster::Member& member, std::int64_t deadline_ns,
                                    Done done) {
  std::vector<cluster::Member> members = node_.cluster()->members;
  const auto learners =
      static_cast<std::uint64_t>(std::ranges::count(members, true, &cluster::Member::is_learner));
  if (learners == 0 || !options_.peers.ask) return add(member, {}, deadline_ns, std::move(done));
  std::erase_if(members,
                [&](const cluster::Member& one) { return one.id == node_.status().member_id; });
  const auto decide = [=, this, done = std::make_shared<Done>(std::move(done))](
                          const std::vector<node::MemberReport>& reports) {
    for (const node::MemberReport& report : reports) {
      const std::uint64_t limit = report.state ? report.state->max_learners : 0;
      if (limit == 0 || learners < limit) continue;
      logger_.warn(
          "rejecting member add request; another member allows no more learners",
          {{"remote-member-id", cluster::to_hex(report.member.id)}, {"max-learners", limit}});
      return (*done)(fail(Errc::kTooManyLearners));
    }
    add(member, {}, deadline_ns, std::move(*done));
  };
  node::survey(options_.peers.ask, node_.status().cluster_id, members, decide,
               {.urls = {},
                .target = std::string(node::kProgressPath),
                .timeout = std::chrono::nanoseconds(options_.election_timeout_ns)});
}

void MembershipChanges::add(const cluster::Member& member, const Ids& full,
                            std::int64_t deadline_ns, Done done) {
  if (const Status may = may_add(member, full); !may) {
    const bool few_started = may.error().code == Errc::kMemberNotEnoughStarted;
    logger_.warn(few_started ? "rejecting member add request; not enough healthy members"
                             : "rejecting member add request; local member has not been connected to "
                               "majority peers, reconfigure breaks active quorum",
                 {{"local-member-id", cluster::to_hex(node_.status().member_id)},
                  {"requested-member-add", cluster::member_text(member)},
                  base::LogField(may.error())});
    return done(fail(may.error()));
  }
  const auto type = member.is_learner ? raft::ConfChangeType::kAddLearnerNode : raft::ConfChangeType::kAddNode;
  change(type, member.id, cluster::member_json(member), deadline_ns, std::move(done));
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

void MembershipChanges::remove(MemberId id, std::int64_t deadline_ns, Done done) {
  find_full_voters([this, id, deadline_ns, done = std::move(done)](const Ids& full) mutable {
    remove(id, full, deadline_ns, std::move(done));
  });
}

void MembershipChanges::remove(MemberId id, const Ids& full, std::int64_t deadline_ns, Done done) {
  if (const Status may = may_remove(id, full); !may) {
    log_no_removal(id, may.error());
    return done(fail(may.error()));
  }
  change(raft::ConfChangeType::kRemoveNode, id, {}, deadline_ns, std::move(done));
}

void MembershipChanges::update(const cluster::Member& member, std::int64_t deadline_ns, Done done) {
  change(raft::ConfChangeType::kUpdateNode, member.id, cluster::member_json(member), deadline_ns, std::move(done));
}

void MembershipChanges::promote_here(MemberId id, std::int64_t deadline_ns, Done tell) {
  Done done = [this, tell = std::move(tell)](Result<std::vector<cluster::Member>> members) mutable {
    count_promotion(members ? Status() : Status(fail(members.error())));
    tell(std::move(members));
  };
  node_.check_learner(id, [this, id, deadline_ns, done = std::move(done)](const Status& ready) mutable {
    if (!ready) return done(fail(ready.error()));
    if (options_.strict_reconfig_check && !cluster::may_promote(node_.cluster()->members)) {
      const Error few{Errc::kMemberNotEnoughStarted};
      std::vector<cluster::Member> voters = voters_of(*node_.cluster());
      voters.push_back({.id = id, .name = "promoted"});
      log_few_started("promote", voters, node_.status(), logger_);
      logger_.warn("rejecting member promote request; not enough healthy members",
                   {{"local-member-id", cluster::to_hex(node_.status().member_id)},
                    {"requested-member-remove-id", cluster::to_hex(id)},
                    base::LogField(few)});
      return done(fail(few));
    }
    const cluster::MemberChange promotion{.member = {.id = id}, .is_promote = true};
    change(raft::ConfChangeType::kAddNode, id, cluster::member_change_json(promotion), deadline_ns, std::move(done));
  });
}

void MembershipChanges::promote(MemberId id, std::string token, std::int64_t deadline_ns, Done done) {
  auto asked_here = [this, id, token = std::move(token), deadline_ns, done = std::move(done)](Result<std::vector<cluster::Member>> members) mutable {
    if (members || members.error().code != Errc::kNotLeader) return done(std::move(members));
    promote_at_leader(id, token, deadline_ns, std::move(done));
  };
  promote_here(id, deadline_ns, std::move(asked_here));
}

void MembershipChanges::promote_at_leader(MemberId id, const std::string& token, std::int64_t deadline_ns, Done done) {
  if (!options_.peers.ask) return done(fail(Errc::kNoLeader));
  const auto view = node_.cluster();
  const cluster::Member* const leader = view->find(node_.status().leader);
  if (leader == nullptr) return done(fail(Errc::kNotLeader));
  const std::int64_t left_ns = deadline_ns - clock_.monotonic_ns();
  const auto shared_done = std::make_shared<Done>(std::move(done));
  options_.peers.ask(
      {.urls = leader->peer_urls,
       .method = "POST",
       .target = "/members/promote/" + std::to_string(id.value),
       .fields = token.empty() ? rpc::HttpFields() : rpc::HttpFields{{"Authorization", token}},
       .timeout = std::chrono::nanoseconds(
           std::clamp<std::int64_t>(left_ns, 1, options_.request_timeout_ns))},
      [shared_done](const Result<node::PeerResponse>& answer) {
        if (!answer) return (*shared_done)(fail(Errc::kNotLeader));
        if (answer->status != 200) return (*shared_done)(fail(promote_error(*answer)));
        (*shared_done)(cluster::parse_member_list(answer->body));
      });
}

void MembershipChanges::change(raft::ConfChangeType type, MemberId id, std::string context, std::int64_t deadline_ns, Done done) {
  raft::ConfChange proposal{.id = 0, .type = type, .node_id = id, .context = base::SharedBytes(std::move(context))};
  node_.change_membership(std::move(proposal), deadline_ns, [this, done = std::move(done)](const Status& applied) mutable {
    if (!applied) return done(fail(applied.error()));
    done(node_.cluster()->members);
  });
}

}  // namespace etcd::api
