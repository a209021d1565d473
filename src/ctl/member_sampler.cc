#include "ctl/member_sampler.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"

namespace etcd::ctl {

// Callbacks share it, because they may run after sample() has returned.
struct MemberSampler::Round {
  std::vector<MemberSample> samples;
  std::size_t requests_in_flight = 0;
  std::int64_t begun_ns = base::system_clock().monotonic_ns();

  void take(const std::string& endpoint, const std::vector<std::uint64_t>& advertised_by,
            const client::Result<client::StatusResponse>& response) {
    --requests_in_flight;
    for (MemberSample& sample : samples) {
      if (sample.status) continue;
      if (response && response->header.member_id == sample.id) {
        sample.status = *response;
        sample.endpoint = endpoint;
        sample.error.clear();
        sample.at_ns = base::system_clock().monotonic_ns();
        sample.took = base::Duration(sample.at_ns - begun_ns);
      } else if (std::ranges::count(advertised_by, sample.id) > 0) {
        sample.error = response ? "another member answers at " + endpoint : response.error().text();
      }
    }
  }

  bool is_complete() const {
    const auto has_status = [](const MemberSample& sample) { return sample.status.has_value(); };
    return requests_in_flight == 0 || std::ranges::all_of(samples, has_status);
  }
};

Answer<MemberSampler> MemberSampler::open(Session& session) {
  TRY_ASSIGN(const auto list, session.call(client::MemberListRequest{}));
  MemberSampler sampler(session.loop());
  for (const std::string& endpoint : session.endpoints()) sampler.source_at(endpoint);
  for (const client::Member& member : list.members) {
    if (member.clientURLs.empty()) continue;
    sampler.members_.push_back(
        {member.ID, member.name.empty() ? member.clientURLs[0] : member.name});
    for (const std::string& url : member.clientURLs)
      sampler.source_at(url).advertised_by.push_back(member.ID);
  }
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

std::vector<MemberSample> MemberSampler::sample(base::Duration timeout) {
  const auto round = std::make_shared<Round>(Round{members_, sources_.size()});
  for (const Source& source : sources_) {
    source.client->start(client::StatusRequest{.wants_etcdpp_version = true},
                         [round, &source](const client::Result<client::StatusResponse>& response) {
                           round->take(source.endpoint, source.advertised_by, response);
                         },
                         {.timeout = timeout});
  }
  (void)loop_.run_until([&] { return round->is_complete(); });
  return round->samples;
}

}  // namespace etcd::ctl
