#include "api/cluster_service.h"

#include <algorithm>
#include <array>
#include <utility>

#include "api/auth/callers.h"
#include "api/errors.h"
#include "api/messages.h"
#include "base/url.h"
#include "cluster/identity.h"
#include "cluster/older_members.h"

namespace etcd::api {

namespace {

constexpr const char* kService = "etcdserverpb.Cluster";
constexpr std::int64_t kNsPerSecond = 1'000'000'000;
constexpr std::int64_t kPromoteAgainNs = 100'000'000;

Result<std::vector<std::string>> checked_urls(const std::vector<std::string>& texts) {
  const auto urls = base::parse_member_urls(std::vector<std::string_view>(texts.begin(), texts.end()));
  if (!urls || urls->empty()) return fail(Errc::kMemberBadUrls);
  return base::to_strings(*urls);
}

bool may_have_taken_effect(const Error& error) {
  constexpr std::array kUndecided = {Errc::kUnknownOutcome,
                                     Errc::kTimeout,
                                     Errc::kTimeoutDueToLeaderFail,
                                     Errc::kTimeoutDueToConnectionLost,
                                     Errc::kStopped,
                                     Errc::kCanceled,
                                     Errc::kDeadlineExceeded,
                                     Errc::kLeaderChanged};
  return std::ranges::count(kUndecided, error.code) > 0;
}

}  // namespace

void ClusterService::register_methods(Methods& methods) {
  methods.add(kService, "MemberList", Rule::kKnown, [this](rpc::UnaryCall call) { member_list(std::move(call)); });
  methods.add(kService, "MemberAdd", Rule::kAdmin, [this](rpc::UnaryCall call) { member_add(std::move(call)); });
  methods.add(kService, "MemberRemove", Rule::kAdmin, [this](rpc::UnaryCall call) { member_remove(std::move(call)); });
  methods.add(kService, "MemberUpdate", Rule::kAdmin, [this](rpc::UnaryCall call) { member_update(std::move(call)); });
  methods.add(kService, "MemberPromote", Rule::kAdmin, [this](rpc::UnaryCall call) { member_promote(std::move(call)); });
}

// Without a leader, the checks of a change tell the operator more than a retry would.
bool ClusterService::admit_change(rpc::UnaryCall& call) {
  const bool leaves = node::will_last(context_.lanes.here().status().outage);
  return admit(call, leaves ? Needs::kLog : Needs::kNothing);
}

bool ClusterService::admit(rpc::UnaryCall& call, Needs needs) {
  const Status admitted = gate_.admit_unary(call.info(), ForLearner::kRefused, needs);
  if (!admitted) replies_.refuse(std::move(call), admitted.error());
  return admitted.has_value();
}

void ClusterService::member_list(rpc::UnaryCall call) {
  const auto linearizable = decode_member_list(call.request().view());
  if (!linearizable) return replies_.refuse(std::move(call), malformed_request(linearizable.error()));
  if (!admit(call, Needs::kNothing)) return;
  if (!*linearizable) return list_now(std::move(call));
  const rpc::CallInfo& info = call.info();
  context_.lanes.here().read_barrier(
      info, [this, call = std::move(call)](const Status& barrier) mutable {
        const Status may = barrier ? gate_.check_rule(call.info()) : barrier;
        if (!may) return replies_.answer(std::move(call), RequestType::kOther, fail(may.error()));
        list_now(std::move(call));
      });
}

// The header has no revision, because members are not part of the key space. Members are published
// before the view, so a list that is read after the header is at least as new as its term.
apply::ResponseHeader ClusterService::header_now() {
  return context_.lanes.here().header(Revision(0), context_.node.view()->term());
}

void ClusterService::list_now(rpc::UnaryCall call) {
  const apply::ResponseHeader header = header_now();
  replies_.answer(std::move(call), RequestType::kOther,
                  encode_member_list(header, context_.node.cluster()->members));
}

MembershipChanges::Done ClusterService::answer_with_members(rpc::UnaryCall call, std::optional<cluster::Member> added) {
  rpc::Loop& loop = context_.lanes.here().loop();
  call.progress().raft_ns = loop.now_ns();
  return [this, &loop, call = std::move(call),
          added = std::move(added)](Result<std::vector<cluster::Member>> members) mutable {
    loop.post([this, call = std::move(call), added = std::move(added),
               members = std::move(members)]() mutable {
      if (members || !may_have_taken_effect(members.error()))
        call.progress().work_ns = context_.clock.monotonic_ns();
      if (!members)
        return replies_.answer(std::move(call), RequestType::kOther, fail(members.error()));
      const apply::ResponseHeader header = header_now();
      replies_.answer(std::move(call), RequestType::kOther, added ? encode_member_add(header, *added, *members) : encode_member_list(header, *members));
    });
  };
}

// A member's id has the time in it, so that the same URLs may come back as another member.
void ClusterService::member_add(rpc::UnaryCall call) {
  const auto request = decode_member_change(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit_change(call)) return;
  const auto urls = checked_urls(request->peer_urls);
  if (!urls) return replies_.refuse(std::move(call), urls.error());
  const cluster::Member member{.id = cluster::member_id(*urls, "", context_.clock.wall_ns() / kNsPerSecond),
                               .peer_urls = *urls,
                               .is_learner = request->is_learner};
  const std::int64_t deadline_ns = call.info().deadline_ns;
  changes_.add(member, deadline_ns, answer_with_members(std::move(call), member));
}

void ClusterService::member_remove(rpc::UnaryCall call) {
  const auto request = decode_member_change(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit_change(call)) return;
  const std::int64_t deadline_ns = call.info().deadline_ns;
  changes_.remove(request->id, deadline_ns, answer_with_members(std::move(call)));
}

void ClusterService::member_update(rpc::UnaryCall call) {
  const auto request = decode_member_change(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit_change(call)) return;
  const auto urls = checked_urls(request->peer_urls);
  if (!urls) {
    // etcd, which takes any text for a URL, looks for the member alone.
    const bool is_known = context_.node.cluster()->find(request->id) != nullptr;
    return replies_.refuse(std::move(call), is_known ? urls.error() : Error{Errc::kMemberNotFound});
  }
  const auto view = context_.node.cluster();
  const cluster::Member* const member = view->find(request->id);
  if (member != nullptr && member->is_learner &&
      cluster::runs_below(cluster::parse_version(view->cluster_version), 7)) {
    return replies_.refuse(
        std::move(call), Error{Errc::kUnsupported,
                               "older members would list an updated learner as a voter; remove it, "
                               "and add it again"});
  }
  const std::int64_t deadline_ns = call.info().deadline_ns;
  changes_.update({.id = request->id, .peer_urls = *urls}, deadline_ns, answer_with_members(std::move(call)));
}

void ClusterService::member_promote(rpc::UnaryCall call) {
  const auto request = decode_member_change(call.request().view());
  if (!request) return replies_.refuse(std::move(call), malformed_request(request.error()));
  if (!admit_change(call)) return;
  const auto promotion = std::make_shared<Promotion>();
  promotion->id = request->id;
  promotion->token = token_of(call.info().metadata).value_or("");
  promotion->deadline_ns = std::min(call.info().deadline_ns, context_.clock.monotonic_ns() + context_.options.request_timeout_ns);
  call.on_cancel([weak = std::weak_ptr(promotion)] {
    if (const auto left = weak.lock()) left->is_awaited = false;
  });
  promotion->done = answer_with_members(std::move(call));
  promote(promotion);
}

void ClusterService::promote(const std::shared_ptr<Promotion>& promotion) {
  changes_.promote(promotion->id, promotion->token, promotion->deadline_ns, [this, promotion](Result<std::vector<cluster::Member>> members) {
    if (members || members.error().code != Errc::kNotLeader) return promotion->done(std::move(members));
    if (!promotion->is_awaited || context_.clock.monotonic_ns() >= promotion->deadline_ns) {
      return promotion->done(fail(context_.node.status().leader == MemberId(0) ? Errc::kNoLeader : Errc::kTimeout));
    }
    rpc::Loop& loop = context_.lanes.first().loop();
    loop.post([this, &loop, promotion] {
      undecided_.push_back(promotion);
      if (!again_.started()) loop.timers().start(again_, loop.now_ns() + kPromoteAgainNs);
    });
  });
}

void ClusterService::promote_undecided() {
  for (const auto& promotion : std::exchange(undecided_, {})) promote(promotion);
}

}  // namespace etcd::api
