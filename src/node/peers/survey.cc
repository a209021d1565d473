#include "node/peers/survey.h"

#include <atomic>
#include <memory>
#include <utility>

namespace etcd::node {

namespace {

struct OpenSurvey {
  std::vector<MemberReport> reports;
  std::atomic<std::size_t> missing = 1;  // The caller counts until it has sent all requests.
  SurveyDone done;

  void count_answer() {
    if (--missing == 0) done(std::move(reports));
  }
};

void fill_report(const PeerResponse& response, ClusterId cluster, MemberReport& report) {
  constexpr int kOk = 200;
  constexpr int kNotFound = 404;
  report.has_answered = true;
  report.is_reachable = response.status == kNotFound;
  if (response.status != kOk) return;
  auto state = parse_member_state(response.body);
  if (!state) return;
  const bool are_known = cluster != ClusterId(0) && state->cluster != ClusterId(0);
  if (are_known && state->cluster != cluster) return;
  report.is_reachable = true;
  report.state = std::move(*state);
}

}  // namespace

void survey(const AskPeer& ask, ClusterId cluster, const std::vector<cluster::Member>& members,
            SurveyDone done, const PeerRequest& request) {
  const auto open = std::make_shared<OpenSurvey>();
  open->done = std::move(done);
  for (const cluster::Member& member : members) open->reports.push_back({.member = member});
  open->missing += members.size();
  for (std::size_t i = 0; i < members.size(); ++i) {
    PeerRequest to_member = request;
    to_member.urls = members[i].peer_urls;
    ask(std::move(to_member), [open, cluster, i](const Result<PeerResponse>& response) {
      if (response) fill_report(*response, cluster, open->reports[i]);
      open->count_answer();
    });
  }
  open->count_answer();
}

}  // namespace etcd::node
