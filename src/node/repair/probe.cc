#include "node/repair/probe.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "cluster/json_reader.h"
#include "cluster/version_policy.h"

namespace etcd::node {

namespace {

bool is_success(const Result<PeerResponse>& response) {
  return response && response->status == 200;
}

// Each URL gets its questions one after the other, and writes only to its own element.
class Probing : public std::enable_shared_from_this<Probing> {
 public:
  Probing(AskPeer ask, std::function<void(std::vector<PeerProbe>)> done)
      : ask_(std::move(ask)), done_(std::move(done)) {}

  void begin(const std::vector<std::string>& urls) {
    for (const std::string& url : urls) probes_.push_back({.url = url});
    missing_ += urls.size();
    for (PeerProbe& probe : probes_) get(probe, std::string(kStatePath), &Probing::take_state);
    finish_one();
  }

 private:
  using Step = void (Probing::*)(PeerProbe&, const Result<PeerResponse>&);

  void get(PeerProbe& probe, std::string target, Step step) {
    ask_({.urls = {probe.url}, .target = std::move(target)},
         [self = shared_from_this(), &probe, step](const Result<PeerResponse>& response) {
           (*self.*step)(probe, response);
         });
  }

  // etcd answers /downgrade/enabled only after a read barrier, and asks for no credentials.
  void take_state(PeerProbe& probe, const Result<PeerResponse>& response) {
    probe.has_answered = response.has_value();
    probe.is_refused = !response && response.error().code == Errc::kRefused;
    if (is_success(response)) {
      if (auto state = parse_member_state(response->body)) probe.state = std::move(*state);
    }
    const bool has_no_node = probe.state && (probe.state->condition == Condition::kEmpty ||
                                             probe.state->condition == Condition::kRepairing);
    if (!probe.has_answered || has_no_node) return finish_one();
    get(probe, "/downgrade/enabled", &Probing::take_barrier);
  }

  void take_barrier(PeerProbe& probe, const Result<PeerResponse>& response) {
    probe.is_current = is_success(response);
    if (probe.is_current && response->body.starts_with("true")) is_downgrading_ = true;
    get(probe, "/members", &Probing::take_members);
  }

  void take_members(PeerProbe& probe, const Result<PeerResponse>& response) {
    if (is_success(response) && response->cluster != ClusterId(0)) {
      probe.cluster = response->cluster;
      probe.members = cluster::parse_member_list(response->body).value_or(probe.members);
    }
    // Behind a load balancer, another member may have passed the barrier.
    probe.is_current = probe.is_current && probe.self() != nullptr;
    if (!probe.is_current) return finish_one();
    get(probe, "/version", &Probing::take_version);
  }

  void take_version(PeerProbe& probe, const Result<PeerResponse>& response) {
    const auto object = cluster::JsonReader::parse(is_success(response) ? response->body : "");
    std::string text;
    probe.is_current = object && object->read("etcdcluster", text);
    if (const auto version = cluster::parse_version(text))
      probe.is_compatible = cluster::may_join(*version, is_downgrading_);
    finish_one();
  }

  void finish_one() {
    if (--missing_ == 0) done_(std::move(probes_));
  }

  AskPeer ask_;
  std::function<void(std::vector<PeerProbe>)> done_;
  std::vector<PeerProbe> probes_;
  std::atomic<std::size_t> missing_ = 1;  // begin() counts until it has sent all first questions.
  std::atomic<bool> is_downgrading_ = false;
};

}  // namespace

const cluster::Member* PeerProbe::self() const {
  const auto found = std::ranges::find_if(members, [&](const cluster::Member& member) {
    return std::ranges::count(member.peer_urls, url) > 0;
  });
  return found == members.end() ? nullptr : &*found;
}

void probe_peers(const AskPeer& ask, const std::vector<std::string>& urls,
                 std::function<void(std::vector<PeerProbe>)> done) {
  std::make_shared<Probing>(ask, std::move(done))->begin(urls);
}

}  // namespace etcd::node
