#include "reach/cluster.h"

#include <algorithm>
#include <list>
#include <set>
#include <utility>

#include "base/clock.h"
#include "client/health_check.h"
#include "reach/pages.h"
#include "rpc/loop.h"

namespace etcd::reach {

// Callbacks share it, because they may run after sample() has returned.
struct Cluster::Round {
  using Response = client::Result<client::StatusResponse>;

  std::vector<MemberSample> samples;
  // The ids of the members that advertise each URL.
  std::map<std::string, std::set<std::uint64_t>> advertised;
  std::set<std::uint64_t> awaited;  // These members are being asked at their advertised URLs.
  std::size_t requests_in_flight = 0;

  void take(const std::string& endpoint, client::Client& client, std::int64_t begun_ns,
            const Response& response) {
    --requests_in_flight;
    for (MemberSample& sample : samples) {
      const bool is_advertised = advertised[endpoint].contains(sample.id);
      if (response && response->header.member_id == sample.id) {
        const bool is_preferred = is_advertised && awaited.erase(sample.id) > 0;
        if (sample.status && !is_preferred) continue;
        const std::int64_t now_ns = base::system_clock().monotonic_ns();
        sample = {.id = sample.id,
                  .name = sample.name,
                  .status = *response,
                  .error = {},
                  .endpoint = endpoint,
                  .client = &client,
                  .took = base::Duration(now_ns - begun_ns),
                  .at_ns = now_ns};
      } else if (is_advertised && !sample.status) {
        sample.error = response ? "another member answers at " + endpoint
                                : with_login_hint(response.error().text());
        sample.is_denied = !response && (response.error().code == client::Code::kInvalidArgument ||
                                         response.error().code == client::Code::kPermissionDenied);
      }
    }
  }

  // Returns false if all members that advertise the URL have already answered there.
  bool await(const std::string& url) {
    bool is_needed = false;
    for (const MemberSample& sample : samples) {
      if (sample.endpoint == url || !advertised[url].contains(sample.id)) continue;
      awaited.insert(sample.id);
      is_needed = true;
    }
    return is_needed;
  }

  bool has_all() const {
    return std::ranges::all_of(samples, [](const MemberSample& one) { return !!one.status; });
  }

  bool is_complete() const { return requests_in_flight == 0 || (has_all() && awaited.empty()); }
};

Status MemberSample::check_has_pages() const {
  if (!status) return fail(Errc::kIo, error);
  if (!status->etcdpp_version.empty()) return {};
  return fail(Errc::kUnsupported,
              "runs Go's etcd " + status->version + ", which does not record this");
}

cli::Outcome Cluster::list_members() {
  TRY_ASSIGN(client::Client* const any, any_client());
  auto list = any->call(client::MemberListRequest{});
  if (!list) return cli::failed(cli::kExitError, with_login_hint(list.error().text()));
  members_ = std::move(list->members);
  return {};
}

// The keys of a member without a leader may be old.
Answer<client::Client*> Cluster::any_client() {
  const MemberSample* best = nullptr;
  for (const MemberSample& sample : samples_) {
    if (!sample.status || sample.status->isLearner) continue;
    if (best == nullptr || (best->status->leader == 0 && sample.status->leader != 0))
      best = &sample;
  }
  if (best == nullptr) return connector_.client();
  return best->client;
}

void Cluster::note_silence(const client::Client& client, const std::string& error) {
  for (MemberSample& sample : samples_) {
    if (sample.client == &client) sample = {.id = sample.id, .name = sample.name, .error = error};
  }
}

Answer<client::Client*> Cluster::client_at(const std::string& endpoint) {
  std::unique_ptr<client::Client>& known = clients_[endpoint];
  if (!known) {
    TRY_ASSIGN(known, connector_.open_member(endpoint));
  }
  return known.get();
}

// A learner of Go's etcd refuses logins. Older releases need none for Status, so it is asked again
// without one.
void Cluster::ask(const std::shared_ptr<Round>& round, const std::string& endpoint,
                  base::Duration timeout) {
  const auto opened = client_at(endpoint);
  if (!opened) return;
  ++round->requests_in_flight;
  const auto take = [round, endpoint, at = *opened, begun_ns = base::system_clock().monotonic_ns()](
                        const Round::Response& got) { round->take(endpoint, *at, begun_ns, got); };
  const auto on_status = [this, take, endpoint, timeout](const Round::Response& got) {
    if (got || got.error().message != client::kNotForLearner) return take(got);
    std::unique_ptr<client::Client>& anonymous = anonymous_clients_[endpoint];
    if (!anonymous) anonymous = clients_[endpoint]->with_token("");
    anonymous->start(client::StatusRequest{},
                     [take, got](const Round::Response& again) { take(again ? again : got); },
                     {.timeout = timeout});
  };
  (*opened)->start(client::StatusRequest{.wants_etcdpp_version = true}, on_status,
                   {.timeout = timeout});
}

// An advertised URL such as localhost:2379 may lead to a stranger, who would get the password. So
// the user's endpoints get a head start, and those URLs are asked only if a member is still
// missing.
const std::vector<MemberSample>& Cluster::sample(base::Duration timeout) {
  constexpr base::Duration kMaxHeadStart = std::chrono::seconds(1);
  const auto round = std::make_shared<Round>();
  for (const client::Member& member : members_) {
    if (member.clientURLs.empty()) continue;
    MemberSample& sample = round->samples.emplace_back(
        MemberSample{member.ID, member.name.empty() ? member.clientURLs[0] : member.name});
    for (const std::string& url : member.clientURLs) {
      const auto usable = connector_.check_advertised(url).and_then([&] { return client_at(url); });
      if (usable) round->advertised[url].insert(member.ID);
      if (!usable) sample.error = usable.error().text;
    }
  }
  std::ranges::stable_sort(round->samples, {}, &MemberSample::name);
  for (const std::string& endpoint : connector_.endpoints()) ask(round, endpoint, timeout);

  rpc::Loop& loop = connector_.loop().inner();
  const std::int64_t begun_ns = loop.clock().monotonic_ns();
  const auto head_start =
      timeout.count() > 0 ? std::min(timeout / 2, kMaxHeadStart) : kMaxHeadStart;
  bool is_over = false;
  rpc::Timer timer([&is_over] { is_over = true; });
  loop.timers().start(timer, begun_ns + head_start.count());
  const auto is_complete = [&] { return round->is_complete(); };
  if (connector_.loop().run_until([&] { return is_over || is_complete(); }) && !round->has_all()) {
    const base::Duration spent(loop.clock().monotonic_ns() - begun_ns);
    for (const auto& [url, ids] : round->advertised) {
      if (round->await(url)) ask(round, url, timeout - std::min(spent, timeout / 2));
    }
    (void)connector_.loop().run_until(is_complete);
  }
  return samples_ = round->samples;
}

std::vector<MemberPage> Cluster::read_pages(const std::string& target, base::Duration timeout) {
  std::vector<MemberPage> pages(samples_.size());
  std::vector<Page> responses(samples_.size());
  std::list<PageCall> calls;
  std::size_t ended = 0;
  for (std::size_t i = 0; i < pages.size(); ++i) {
    const MemberSample& sample = samples_[i];
    const Status has_pages = sample.check_has_pages();
    pages[i] = {.id = sample.id,
                .name = sample.name,
                .is_go = sample.status && !has_pages,
                .error = has_pages ? "context canceled" : has_pages.error().detail};
    if (!has_pages) continue;
    const auto on_end = [&, i](const Status& end) {
      ++ended;
      auto body = end ? body_of(std::move(responses[i])) : fail(end.error());
      pages[i].error = body ? "" : body.error().detail;
      if (body) pages[i].body = std::move(*body);
    };
    calls.emplace_back(*sample.client, PageRequest{target, timeout},
                       rpc::fetch(responses[i], kMaxPageBytes, on_end));
  }
  (void)connector_.loop().run_until([&] { return ended == calls.size(); });
  return pages;
}

}  // namespace etcd::reach
