#include "ctl/member_sampler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/clock.h"
#include "ctl/advertised_url.h"
#include "ctl/http_page.h"
#include "rpc/loop.h"

namespace etcd::ctl {

// Callbacks share it, because they may run after sample() has returned.
struct MemberSampler::Round {
  std::vector<MemberSample> samples;
  std::size_t requests_in_flight = 0;
  std::set<std::uint64_t> awaited = {};  // These members are being asked at their advertised URLs.

  void take(const std::string& endpoint, const std::vector<std::uint64_t>& advertised_by,
            std::int64_t begun_ns, const client::Result<client::StatusResponse>& response) {
    --requests_in_flight;
    for (MemberSample& sample : samples) {
      const bool is_advertised = std::ranges::count(advertised_by, sample.id) > 0;
      if (response && response->header.member_id == sample.id) {
        const bool is_preferred = is_advertised && awaited.erase(sample.id) > 0;
        if (sample.status && !is_preferred) continue;
        sample.status = *response;
        sample.endpoint = endpoint;
        sample.error.clear();
        sample.at_ns = base::system_clock().monotonic_ns();
        sample.took = base::Duration(sample.at_ns - begun_ns);
      } else if (is_advertised && !sample.status) {
        sample.error = response ? "another member answers at " + endpoint
                                : with_login_hint(response.error().text());
      }
    }
  }

  // Returns false if all members that advertise the source have already answered there.
  bool await(const Source& source) {
    bool is_needed = false;
    for (const MemberSample& sample : samples) {
      if (sample.endpoint == source.endpoint) continue;
      if (std::ranges::count(source.advertised_by, sample.id) == 0) continue;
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

Answer<MemberSampler> MemberSampler::open(Session& session) {
  const auto list = session.call(client::MemberListRequest{});
  if (!list) return cli::failed(list.error().exit_status, with_login_hint(list.error().text));
  return open(session, list->members);
}

Answer<MemberSampler> MemberSampler::open(Session& session,
                                          const std::vector<client::Member>& members) {
  MemberSampler sampler(session.loop());
  for (const client::Member& member : members) {
    if (member.clientURLs.empty()) continue;
    sampler.members_.push_back(
        {member.ID, member.name.empty() ? member.clientURLs[0] : member.name});
    for (const std::string& url : member.clientURLs) {
      if (auto reason = reason_to_skip(session, url)) {
        sampler.members_.back().error = std::move(*reason);
      } else {
        sampler.source_at(url).advertised_by.push_back(member.ID);
      }
    }
  }
  // The user's endpoints are the sources that no member advertises, even if the URL is the same.
  for (const std::string& endpoint : session.endpoints()) sampler.sources_.push_back({endpoint});
  std::ranges::stable_sort(sampler.members_, {}, &MemberSample::name);
  const auto wait_within_timeout = [](client::Options& options) {
    options.connect_timeout = {};
    options.patience = std::chrono::nanoseconds::max();
  };
  for (Source& source : sampler.sources_) {
    TRY_ASSIGN(source.client, session.open_client({source.endpoint}, wait_within_timeout));
  }
  return sampler;
}

MemberSampler::Source& MemberSampler::source_at(const std::string& endpoint) {
  const auto known = std::ranges::find(sources_, endpoint, &Source::endpoint);
  return known != sources_.end() ? *known : sources_.emplace_back(Source{endpoint});
}

// An advertised URL such as localhost:2379 may lead to a stranger, who would get the password. So
// the user's endpoints get a head start, and those URLs are asked only if a member is still
// missing.
std::vector<MemberSample> MemberSampler::sample(base::Duration timeout) {
  constexpr base::Duration kMaxHeadStart = std::chrono::seconds(1);
  const auto round = std::make_shared<Round>(Round{members_});
  const auto ask = [&round](const Source& source, base::Duration limit) {
    ++round->requests_in_flight;
    source.client->start(client::StatusRequest{.wants_etcdpp_version = true},
                         [round, &source, begun_ns = base::system_clock().monotonic_ns()](
                             const client::Result<client::StatusResponse>& response) {
                           round->take(source.endpoint, source.advertised_by, begun_ns, response);
                         },
                         {.timeout = limit});
  };
  for (const Source& source : sources_) {
    if (source.advertised_by.empty()) ask(source, timeout);
  }

  rpc::Loop& loop = loop_.inner();
  const std::int64_t begun_ns = loop.clock().monotonic_ns();
  const auto head_start =
      timeout.count() > 0 ? std::min(timeout / 2, kMaxHeadStart) : kMaxHeadStart;
  bool is_over = false;
  rpc::Timer timer([&is_over] { is_over = true; });
  loop.timers().start(timer, begun_ns + head_start.count());
  if (!loop_.run_until([&] { return is_over || round->is_complete(); }) || round->has_all())
    return round->samples;

  const base::Duration spent(loop.clock().monotonic_ns() - begun_ns);
  for (const Source& source : sources_) {
    if (round->await(source)) ask(source, timeout - std::min(spent, timeout / 2));
  }
  (void)loop_.run_until([&] { return round->is_complete(); });
  return round->samples;
}

}  // namespace etcd::ctl
