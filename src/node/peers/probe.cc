#include "node/peers/probe.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "base/json_reader.h"
#include "cluster/version_policy.h"

namespace etcd::node {

namespace {

bool is_success(const Result<PeerResponse>& response) {
  return response && response->status == 200;
}

// A member gets its name when it starts.
bool has_started_quorum(const std::vector<cluster::Member>& members) {
  const auto is_started_voter = [](const auto& one) {
    return !one.is_learner && !one.name.empty();
  };
  return std::ranges::count_if(members, is_started_voter) >
         std::ranges::count(members, false, &cluster::Member::is_learner) / 2;
}

// Each URL gets its questions one after the other, and writes only to its own element.
class Probing : public std::enable_shared_from_this<Probing> {
 public:
  Probing(AskPeer ask, ProbeDepth depth, std::function<void(std::vector<PeerProbe>)> done)
      : ask_(std::move(ask)), depth_(depth), done_(std::move(done)) {}

  void begin(const std::vector<std::string>& urls) {
    for (const std::string& url : urls) probes_.push_back({.url = url});
    missing_ += urls.size();
    const bool needs_state = depth_ == ProbeDepth::kState || depth_ == ProbeDepth::kQuorum;
    for (PeerProbe& probe : probes_) {
      needs_state ? get(probe, std::string(kStatePath), &Probing::take_state)
                  : get(probe, "/members", &Probing::take_members);
    }
    finish_one();
  }

 private:
  using Step = void (Probing::*)(PeerProbe&, const Result<PeerResponse>&);

  void get(PeerProbe& probe, std::string target, Step step) {
    PeerRequest request{.urls = {probe.url}, .target = std::move(target)};
    if (depth_ == ProbeDepth::kMembers) request.timeout = std::chrono::seconds(1);
    ask_(std::move(request),
         [self = shared_from_this(), &probe, step](const Result<PeerResponse>& response) {
           probe.has_answered = probe.has_answered || response.has_value();
           probe.is_refused = !probe.has_answered && response.error().code == Errc::kRefused;
           (*self.*step)(probe, response);
         });
  }

  void take_state(PeerProbe& probe, const Result<PeerResponse>& response) {
    if (is_success(response)) {
      if (auto state = parse_member_state(response->body)) probe.state = std::move(*state);
    }
    const bool has_no_node = probe.state && (probe.state->condition == Condition::kEmpty ||
                                             probe.state->condition == Condition::kRepairing);
    if (!probe.has_answered || has_no_node) return finish_one();
    if (depth_ == ProbeDepth::kState) return get(probe, "/members", &Probing::take_members);
    get(probe, "/downgrade/enabled", &Probing::take_downgrade);
  }

  // etcd answers /downgrade/enabled only after a read barrier, and asks for no credentials.
  void take_downgrade(PeerProbe& probe, const Result<PeerResponse>& response) {
    probe.is_downgrading = is_success(response) && response->body.starts_with("true");
    if (depth_ != ProbeDepth::kQuorum) return finish_one();
    probe.is_current = is_success(response);
    get(probe, "/members", &Probing::take_members);
  }

  void take_members(PeerProbe& probe, const Result<PeerResponse>& response) {
    if (is_success(response) && response->cluster != ClusterId(0)) {
      probe.cluster = response->cluster;
      probe.members = cluster::parse_member_list(response->body).value_or(probe.members);
    }
    if (probe.members.empty())
      probe.failure = response ? "the answer is no list of members" : describe(response.error());
    // Behind a load balancer, another member may have passed the barrier.
    probe.is_current = probe.is_current && probe.self() != nullptr;
    const bool needs_version =
        probe.is_current || (depth_ == ProbeDepth::kVersion && !probe.members.empty());
    needs_version ? get(probe, "/version", &Probing::take_version) : finish_one();
  }

  void take_version(PeerProbe& probe, const Result<PeerResponse>& response) {
    const auto object = base::JsonReader::parse(is_success(response) ? response->body : "");
    std::string text;
    const bool has_text = object && object->read("etcdcluster", text);
    probe.is_current = probe.is_current && has_text;
    probe.version = cluster::parse_version(text);
    if (depth_ == ProbeDepth::kQuorum || !probe.version) return finish_one();
    const cluster::Version own = cluster::minor_of(cluster::kServerVersion);
    const bool may_be_downgrading =
        *probe.version > own || (*probe.version < own && has_started_quorum(probe.members));
    may_be_downgrading ? get(probe, "/downgrade/enabled", &Probing::take_downgrade) : finish_one();
  }

  void finish_one() {
    if (--missing_ == 0) done_(std::move(probes_));
  }

  AskPeer ask_;
  ProbeDepth depth_;
  std::function<void(std::vector<PeerProbe>)> done_;
  std::vector<PeerProbe> probes_;
  std::atomic<std::size_t> missing_ = 1;  // begin() counts until it has sent all first questions.
};

}  // namespace

bool PeerProbe::is_compatible() const {
  return !version || cluster::may_join(*version, is_downgrading);
}

bool has_any_url(const cluster::Member& member, const std::vector<std::string>& urls) {
  return std::ranges::find_first_of(member.peer_urls, urls) != member.peer_urls.end();
}

const cluster::Member* PeerProbe::self() const {
  const auto found = std::ranges::find_if(members, [&](const cluster::Member& member) {
    return std::ranges::count(member.peer_urls, url) > 0;
  });
  return found == members.end() ? nullptr : &*found;
}

void probe_peers(const AskPeer& ask, const std::vector<std::string>& urls, ProbeDepth depth,
                 std::function<void(std::vector<PeerProbe>)> done) {
  std::make_shared<Probing>(ask, depth, std::move(done))->begin(urls);
}

}  // namespace etcd::node
