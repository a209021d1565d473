// Turns the responses and pages of a member into facts. Pure; any input is accepted.
#pragma once

#include <optional>
#include <string_view>

#include "base/result.h"
#include "client/messages.h"
#include "doctor/facts.h"
#include "doctor/metrics_page.h"

namespace etcd::doctor {

MemberState state_of(const client::StatusResponse& status);
// Returns nothing if the page is not that of a running member.
std::optional<MemberState> state_of(const MetricsPage& page);

// Returns 0 if the page does not name the member.
std::uint64_t member_id_of(const MetricsPage& page);
// Returns an empty text for a sound member, and for Go's etcd.
std::string condition_of(const MetricsPage& page);

// The metrics at the start and at the end of the interval.
struct MetricsPair {
  const MetricsPage& before;
  const MetricsPage& after;
};
MemberMetrics metrics_of(const MetricsPair& pages);

// What an endpoint says at one time.
struct Reading {
  std::optional<client::StatusResponse> status = {};
  std::string status_error = {};
  MetricsPage metrics = {};
  std::string metrics_error = {};

  bool is_empty() const { return !status && metrics.empty(); }
  std::optional<MemberState> state() const;
};

// Returns what the list of members says.
MemberFacts facts_of(const client::Member& listed);

struct ReadingPair {
  const Reading& first;
  const Reading& last;
};
// Fills in the member's states, metrics and errors.
void describe(const ReadingPair& readings, MemberFacts& member);

// The times of a request on the doctor's wall clock.
struct RequestTimes {
  Duration sent;
  Duration answered;
};
// `date` is the Date field of the response.
std::optional<ClockOffset> clock_offset_of(const std::string& date, const RequestTimes& times);

// What the command line in /debug/vars sets. Variables and files may set more.
struct FlagsSeen {
  bool skips_fsync = false;
  bool has_retention = false;
};
FlagsSeen flags_in(std::string_view debug_vars);

// The bodies of a member's debug pages, in JSON.
struct DebugBodies {
  std::string_view earlier_clients;
  std::string_view clients;
  std::string_view watches;
  std::string_view space;
};
Result<DebugPages> debug_pages_of(const DebugBodies& bodies);

// `space` is the JSON of /debug/space.
Result<std::vector<PrefixQuota>> quotas_in(std::string_view space);

}  // namespace etcd::doctor
