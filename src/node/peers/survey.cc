#include "node/peers/survey.h"

#include <atomic>
#include <memory>
#include <utility>

namespace etcd::node {

namespace {

constexpr int kPageNotFound = 404;

struct OpenSurvey {
  std::vector<MemberReport> reports;
  std::atomic<std::size_t> missing = 1;  // The caller counts until it has sent all requests.
  SurveyDone done;

  void count_answer() {
    if (--missing == 0) done(std::move(reports));
  }
};

void fill_report(const PeerResponse& response, ClusterId cluster, MemberReport& report) {
  report.has_answered = true;
  std::optional<MemberState> state;
  if (response.status == 200) {
    if (auto parsed = parse_member_state(response.body)) state = std::move(*parsed);
  }
  if (!state && response.status != kPageNotFound) {
    report.failure = "HTTP status " + std::to_string(response.status) + " without a member's state";
    return;
  }
  const ClusterId claimed = state ? state->cluster : response.cluster;
  if (cluster != ClusterId(0) && claimed != ClusterId(0) && claimed != cluster) {
    report.is_of_other_cluster = !state || state->has_sound_log;
    report.failure =
        std::string(report.is_of_other_cluster ? "a member of" : "a member that has left") +
        " cluster " + cluster::to_hex(claimed);
    return;
  }
  report.is_reachable = true;
  report.state = std::move(state);
}

}  // namespace

AskPeer with_cluster_ids(const AskPeer& ask) {
  return [ask](const PeerRequest& request, const auto& done) {
    ask(request, [ask, urls = request.urls, done](const Result<PeerResponse>& response) {
      if (!response || response->status != kPageNotFound) return done(response);
      ask({.urls = urls, .target = "/members"}, [done](const Result<PeerResponse>& list) {
        done(PeerResponse{.status = kPageNotFound, .cluster = list ? list->cluster : ClusterId(0)});
      });
    });
  };
}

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
      if (response) {
        fill_report(*response, cluster, open->reports[i]);
      } else {
        open->reports[i].failure = describe(response.error());
      }
      open->count_answer();
    });
  }
  open->count_answer();
}

}  // namespace etcd::node
