#include "node/applying/member_reports.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "apply/digest.h"

namespace etcd::node {

// Go's members refuse the large request, but only once they have it.
void MemberReports::survey_progress(const Leadership::Questions& questions) {
  std::vector<cluster::Member> members = with_.board.cluster.view()->members;
  std::erase_if(members, [&](const cluster::Member& member) {
    return !with_.ask || std::ranges::count(questions.of_progress, member.id) == 0;
  });
  const PeerRequest request{
      .urls = {},
      .method = questions.are_large ? "POST" : "GET",
      .target = std::string(kProgressPath),
      .body = std::string(questions.are_large ? MtuCheck::kLargeBytes : 0, ' '),
      .timeout = with_.election_timeout * (questions.are_large ? 3 : 2) / 2};
  const auto done = [this](std::vector<MemberReport> reports) {
    with_.inbox.push(Surveyed{std::move(reports)});
  };
  survey(with_.ask, with_.cluster, members, done, request);
}

void MemberReports::ask_for_progress(const std::vector<cluster::Member>& members,
                                     std::chrono::nanoseconds timeout, SurveyDone done) {
  if (with_.ask) {
    return survey(with_.ask, with_.cluster, members, std::move(done),
                  {.urls = {}, .target = std::string(kProgressPath), .timeout = timeout});
  }
  std::vector<MemberReport> unanswered;
  unanswered.reserve(members.size());
  for (const cluster::Member& member : members) unanswered.push_back({.member = member});
  done(std::move(unanswered));
}

// The timeout is short, because a member that stops waits for this.
void MemberReports::rank_successors(base::UniqueFunction<void(std::vector<MemberId>)> done) {
  std::vector<cluster::Member> voters = with_.board.cluster.view()->members;
  std::erase_if(voters, [&](const cluster::Member& one) {
    return one.is_learner || one.id == with_.member ||
           (with_.contact.is_known() && !with_.contact.with(one.id, with_.clock.monotonic_ns()));
  });
  const auto shared = std::make_shared<decltype(done)>(std::move(done));
  const auto rank = [this, shared](std::vector<MemberReport> reports) {
    with_.inbox.push(
        LookAtRaft{[this, shared, reports = std::move(reports)](const raft::RaftStatus& raft) {
          (*shared)(with_.replica.successors(raft, reports));
        }});
  };
  ask_for_progress(voters, with_.election_timeout / 2, rank);
}

void MemberReports::describe_self(base::UniqueFunction<void(MemberState)> done) {
  auto look = [this, done = std::move(done)](const raft::RaftStatus& raft) mutable {
    MemberState state = with_.replica.describe(raft);
    state.cluster = with_.cluster;
    state.can_repair = with_.board.integrity.may_fence();
    state.has_sound_log = true;
    state.revision = with_.views.acquire()->revision();
    state.digest_version = apply::kDigestVersion;
    state.digests = with_.board.digests.list();
    const auto members = with_.board.cluster.view();
    for (const cluster::Member& other : members->members) {
      if (other.id != with_.member && with_.contact.is_known() &&
          with_.contact.with(other.id, with_.clock.monotonic_ns()))
        state.connected.push_back(other.id);
    }
    done(std::move(state));
  };
  with_.inbox.push(LookAtRaft{std::move(look)});
}

}  // namespace etcd::node
