#include "api/services/cluster_service.h"

#include <algorithm>
#include <array>
#include <utility>

#include "api/messages.h"
#include "base/url.h"
#include "cluster/identity.h"
#include "cluster/older_members.h"

namespace etcd::api {

namespace {

constexpr const char* kService = "etcdserverpb.Cluster";
constexpr std::int64_t kNsPerSecond = 1'000'000'000;
constexpr std::chrono::milliseconds kPromoteRetryPause(100);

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

// Without a leader, the checks of a change tell the operator more than a retry would. The check
// comes before the decoding, because a list of empty URLs takes 16 times its size in memory.
Status admit_change(const Call& call) {
  return call.admit(node::will_last(call.lane.status().outage) ? Needs::kLog : Needs::kNothing);
}

// The call's progress tells the request log whether the outcome is known.
template <typename Change>
auto recorded_change(Call& call, Change change) -> rpc::Task<decltype(change.await_resume())> {
  call.progress().raft_ns = call.lane.loop().now_ns();
  auto outcome = co_await change;
  if (outcome || !may_have_taken_effect(outcome.error()))
    call.progress().work_ns = call.context.clock.monotonic_ns();
  co_return outcome;
}

// The header has no revision, because members are not part of the key space. Members are published
// before the view, so a list that is read after the header is at least as new as its term.
client::MemberListResponse members_now(const Call& call) {
  client::MemberListResponse list{call.header(), to_message(call.context.node.cluster()->members)};
  list.header.revision = 0;
  return list;
}

rpc::Task<Reply> member_list(Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::MemberListRequest>());
  CO_TRY(call.admit());
  if (request.linearizable) {
    CO_TRY(co_await call.read_barrier());
    CO_TRY(call.check_rule());
  }
  co_return Reply::with(members_now(call));
}

// A member's id contains the time, so that the same URLs may come back as another member.
rpc::Task<Reply> member_add(MembershipChanges& changes, Call& call) {
  CO_TRY(admit_change(call));
  CO_TRY_ASSIGN(const auto request, call.decode<client::MemberAddRequest>());
  CO_TRY_ASSIGN(const auto urls, checked_urls(request.peerURLs));
  const cluster::Member member{
      .id = cluster::member_id(urls, "", call.context.clock.wall_ns() / kNsPerSecond),
      .peer_urls = urls,
      .is_learner = request.isLearner};
  CO_TRY(co_await recorded_change(call, changes.add(member, call.info().deadline_ns)));
  auto [header, members] = members_now(call);
  co_return Reply::with(client::MemberAddResponse{header, to_message(member), std::move(members)});
}

rpc::Task<Reply> member_remove(MembershipChanges& changes, Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::MemberRemoveRequest>());
  CO_TRY(admit_change(call));
  const MemberId id(request.ID);
  CO_TRY(co_await recorded_change(call, changes.remove(id, call.info().deadline_ns)));
  co_return Reply::with(members_now(call));
}

// etcd takes any text for a URL here, so an unknown member is reported first.
rpc::Task<Reply> member_update(MembershipChanges& changes, Call& call) {
  CO_TRY(admit_change(call));
  CO_TRY_ASSIGN(const auto request, call.decode<client::MemberUpdateRequest>());
  const auto view = call.context.node.cluster();
  const cluster::Member* const old = view->find(MemberId(request.ID));
  const auto urls = checked_urls(request.peerURLs);
  if (!urls) co_return fail(old != nullptr ? urls.error() : Error{Errc::kMemberNotFound});
  if (old != nullptr && old->is_learner &&
      cluster::runs_below(cluster::parse_version(view->cluster_version), 7)) {
    co_return fail(Errc::kUnsupported,
                   "older members would list an updated learner as a voter; remove it, and add it "
                   "again");
  }
  const cluster::Member member{.id = MemberId(request.ID), .peer_urls = *urls};
  CO_TRY(co_await recorded_change(call, changes.update(member, call.info().deadline_ns)));
  co_return Reply::with(members_now(call));
}

// Asks until a leader has decided.
rpc::Task<Result<std::vector<cluster::Member>>> promote_at_any_leader(MembershipChanges& changes,
                                                                      Call& call, MemberId id) {
  base::Clock& clock = call.context.clock;
  const std::string token(token_of(call.info().metadata).value_or(""));
  const std::int64_t deadline_ns = std::min(
      call.info().deadline_ns, clock.monotonic_ns() + call.context.options.request_timeout_ns);
  for (;;) {
    auto members = co_await changes.promote(id, token, deadline_ns);
    if (members || members.error().code != Errc::kNotLeader) co_return members;
    if (call.is_cancelled() || clock.monotonic_ns() >= deadline_ns)
      co_return fail(call.lane.status().leader == MemberId(0) ? Errc::kNoLeader : Errc::kTimeout);
    co_await call.lane.sleep_for(kPromoteRetryPause);
  }
}

rpc::Task<Reply> member_promote(MembershipChanges& changes, Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<client::MemberPromoteRequest>());
  CO_TRY(admit_change(call));
  const MemberId id(request.ID);
  CO_TRY_ASSIGN(const auto members,
                co_await recorded_change(call, promote_at_any_leader(changes, call, id)));
  co_return Reply::with(client::MemberPromoteResponse{members_now(call).header, to_message(members)});
}

}  // namespace

void register_cluster_service(Methods& methods, MembershipChanges& changes) {
  const auto add_change = [&](const char* name, auto handler) {
    methods.add(kService, name, Rule::kAdmin, std::bind_front(handler, std::ref(changes)));
  };
  methods.add(kService, "MemberList", Rule::kKnown, member_list);
  add_change("MemberAdd", member_add);
  add_change("MemberRemove", member_remove);
  add_change("MemberUpdate", member_update);
  add_change("MemberPromote", member_promote);
}

}  // namespace etcd::api
