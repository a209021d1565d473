// The checks of what makes requests slow.
#include <algorithm>

#include "cluster/member.h"
#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

constexpr const char* kDiskSection = "docs/emergencies/troubleshooting.md#a-slow-disk";
constexpr const char* kElectionsSection =
    "docs/emergencies/troubleshooting.md#the-leader-changes-often";
constexpr const char* kClientsSection = "docs/emergencies/troubleshooting.md#a-client-floods";
constexpr std::int64_t kMinSamples = 3;
constexpr std::int64_t kMinRareSamples = 20;
constexpr std::int64_t kMinLateHeartbeats = 5;
constexpr std::int64_t kMaxRevisionsBehind = 1'000;
constexpr Duration kMaxClockDifference = std::chrono::seconds(2);

bool is_mostly_slow(const Timings& timings) {
  return timings.slow >= kMinSamples && 2 * timings.slow >= timings.count;
}

std::string slow_share(const Timings& timings, const std::string& what, Duration limit) {
  return std::to_string(timings.slow) + " of " + std::to_string(timings.count) + " " + what +
         " took over " + rounded(limit);
}

// Each probe asks for a sync. A member that finishes hardly any has a disk that takes seconds for
// one, or hangs, or else the entries do not reach it.
bool has_stalled_disk(const Facts& facts, const MemberFacts& member) {
  const MemberMetrics& metrics = *member.metrics;
  const Duration waiting = metrics.wal_write_waiting.value_or(Duration());
  if (waiting > kMaxWalWait) return true;
  const bool is_measured = waiting > facts.interval / 2;
  const bool has_work =
      facts.probes.committed >= kMinProbes ||
      (facts.probes.sent >= kMinProbes && member.state->is_leader && facts.members.size() == 1);
  return (is_measured || (has_work && member.state->has_leader && !metrics.skips_fsync)) &&
         metrics.syncs.count < kMinSamples && write_waits(facts, member) == true;
}

// Returns the evidence that the member's disk is slow at present; an empty text if there is none.
std::string slow_disk_evidence(const Facts& facts, const MemberFacts& member) {
  if (!member.state || !member.metrics) return {};
  const MemberMetrics& metrics = *member.metrics;
  if (is_mostly_slow(metrics.syncs)) {
    return slow_share(metrics.syncs, "syncs", kSlowSync) + ", " + rounded(metrics.syncs.mean) +
           " on average";
  }
  if (has_stalled_disk(facts, member)) {
    const Duration waiting = metrics.wal_write_waiting.value_or(Duration());
    return "it finished only " + std::to_string(metrics.syncs.count) + " syncs in " +
           rounded(facts.interval) +
           (waiting > Duration()
                ? ", and a write has waited for " + rounded(waiting)
                : ", though " + std::to_string(facts.probes.sent) + " requests needed one");
  }
  if (metrics.syncs.count < kMinSamples && is_mostly_slow(metrics.syncs_since_start))
    return slow_share(metrics.syncs_since_start, "syncs since its start", kVerySlowSync);
  return {};
}

// Returns the voter whose disk is the fastest of those that are not slow, or null.
const MemberFacts* fastest_voter(const Facts& facts) {
  const MemberFacts* fastest = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (member.is_learner || !member.state || !member.state->has_leader || !member.metrics ||
        member.metrics->syncs.count == 0 || !member.metrics->condition.empty() ||
        !slow_disk_evidence(facts, member).empty()) {
      continue;
    }
    if (fastest == nullptr || member.metrics->syncs.mean < fastest->metrics->syncs.mean)
      fastest = &member;
  }
  return fastest;
}

Finding slow_disk(const Facts& facts, const MemberFacts& member, const std::string& evidence) {
  const bool leads = member.state->is_leader && facts.members.size() > 1;
  Finding finding{.text = (leads ? label_of(member) + " leads, and its disk is slow: "
                                 : "The disk of " + label_of(member) + " is slow: ") +
                          evidence + ".",
                  .manual = kDiskSection};
  if (const MemberFacts* const fastest = fastest_voter(facts)) {
    finding.text += " A sync takes " + rounded(fastest->metrics->syncs.mean) + " on " +
                    label_of(*fastest) + ".";
    if (leads)
      finding.commands = {
          command_for(facts, member, {"move-leader", cluster::to_hex(fastest->id)})};
  }
  return finding;
}

Finding slow_link(const std::string& text) {
  return {.severity = Severity::kWarning,
          .text = text,
          .manual = "docs/emergencies/troubleshooting.md#a-slow-network"};
}

bool reads_slowly(const MemberFacts& member) {
  return member.read_delay && member.read_delay->reads >= kMinSamples &&
         member.read_delay->delay > kSlowRoundTrip;
}

// Returns the links that were slow in most of the members' own measurements, each once.
Findings slow_links_since_start(const Facts& facts) {
  Findings findings;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> reported;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    for (const Link& link : member.metrics->links) {
      const bool is_reported = std::ranges::count(reported, std::pair(link.peer, member.id)) > 0;
      if (is_reported || !is_mostly_slow(link.round_trips_since_start)) continue;
      reported.emplace_back(member.id, link.peer);
      findings.push_back(slow_link(
          "The link between " + label_of(member) + " and " + label_of(facts, link.peer) +
          " is slow: " + slow_share(link.round_trips_since_start, "round trips", kSlowRoundTrip) +
          "."));
    }
  }
  return findings;
}

}  // namespace

Findings check_disks(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.state || !member.metrics) continue;
    const Timings& all = member.metrics->syncs_since_start;
    if (const std::string evidence = slow_disk_evidence(facts, member); !evidence.empty()) {
      findings.push_back(slow_disk(facts, member, evidence));
    } else if (all.slow >= kMinRareSamples &&
               100 * all.slow > kMaxVerySlowSyncsPercent * all.count) {
      findings.push_back({.severity = Severity::kWarning,
                          .text = "The disk of " + label_of(member) + " was slow at times: " +
                                  slow_share(all, "syncs since its start", kVerySlowSync) + ".",
                          .manual = kDiskSection});
    }
  }
  return findings;
}

Findings check_links(const Facts& facts) {
  const MemberFacts* const leader = leader_of(facts);
  if (leader != nullptr && facts.members.size() > 1 && reads_slowly(*leader)) {
    return {slow_link("The leader " + label_of(*leader) + " needs at least " +
                      rounded(leader->read_delay->delay) + " to hear from a majority.")};
  }
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (leader == nullptr || &member == leader || !reads_slowly(member)) continue;
    findings.push_back(slow_link("The link between " + label_of(member) + " and the leader " +
                                 label_of(*leader) + " is slow: each of " +
                                 std::to_string(member.read_delay->reads) + " reads waited " +
                                 rounded(member.read_delay->delay) + " or longer for it."));
  }
  return findings.empty() ? slow_links_since_start(facts) : findings;
}

Findings check_heartbeats(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics || member.metrics->late_heartbeats < kMinLateHeartbeats) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .text = label_of(member) + " sent " +
                                std::to_string(member.metrics->late_heartbeats) +
                                " heartbeats late in " + rounded(facts.interval) +
                                ". Its host has too little CPU time, or pauses it.",
                        .manual = kElectionsSection});
  }
  return findings;
}

Findings check_elections(const Facts& facts) {
  for (const MemberFacts& member : facts.members) {
    if (!member.metrics) continue;
    const MemberMetrics& metrics = *member.metrics;
    const std::int64_t minutes =
        std::max<std::int64_t>(facts.time_s - metrics.started_s, 0) / 60 + 1;
    // The first leader that a member sees is not a change.
    const std::int64_t changes = metrics.leader_changes_since_start - 1;
    std::string count;
    if (15 * changes >= kMaxLeaderChangesInQuarterHour * std::max<std::int64_t>(minutes, 15))
      count = std::to_string(changes) + " times in " + std::to_string(minutes) + " min";
    if (metrics.leader_changes >= 2)
      count = std::to_string(metrics.leader_changes) + " times in " + rounded(facts.interval);
    if (count.empty()) continue;
    return {{.severity = Severity::kWarning,
             .text = "The leader changed " + count + ", as " + label_of(member) + " saw it.",
             .manual = kElectionsSection}};
  }
  return {};
}

Findings check_clocks(const Facts& facts) {
  const MemberFacts* ahead = nullptr;
  const MemberFacts* behind = nullptr;
  for (const MemberFacts& member : facts.members) {
    if (!member.clock) continue;
    if (ahead == nullptr || member.clock->min > ahead->clock->min) ahead = &member;
    if (behind == nullptr || member.clock->max < behind->clock->max) behind = &member;
  }
  if (ahead == nullptr || behind == nullptr) return {};
  const Duration difference = ahead->clock->min - behind->clock->max;
  if (difference <= kMaxClockDifference) return {};
  return {{.severity = Severity::kWarning,
           .text = "The clock of " + label_of(*ahead) + " is at least " + rounded(difference) +
                   " ahead of the clock of " + label_of(*behind) + ". Check NTP on both hosts."}};
}

// A member is busy if its clients take a quarter of a core.
Findings check_clients(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!member.pages || member.pages->clients.empty()) continue;
    const ClientLoad& busiest = member.pages->clients.front();
    Duration total{};
    for (const ClientLoad& client : member.pages->clients) total += client.busy;
    if (total <= facts.interval / 4 || busiest.busy <= total / 2) continue;
    findings.push_back({.severity = Severity::kWarning,
                        .text = "The client " + quoted_if_odd(busiest.client) + " keeps " +
                                label_of(member) + " busy: its " + std::to_string(busiest.calls) +
                                " calls took " + rounded(busiest.busy) + " in " +
                                rounded(facts.interval) + ".",
                        .commands = {command_for(facts, member, {"clients", "--by", "prefix"})},
                        .manual = kClientsSection});
  }
  return findings;
}

Findings check_watches(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    Finding finding{.severity = Severity::kWarning,
                    .manual = "docs/emergencies/troubleshooting.md#watches-fall-behind"};
    if (member.pages && !member.pages->watches.empty()) {
      const LateWatch& watch = member.pages->watches.front();
      if (watch.revisions_behind < kMaxRevisionsBehind) continue;
      finding.text = "The client " + quoted_if_odd(watch.client) + " is " +
                     std::to_string(watch.revisions_behind) +
                     " revisions behind with its watch of " + quoted_if_odd(watch.key) + " on " +
                     label_of(member) + ".";
      finding.commands = {command_for(facts, member, {"clients", "--watches"})};
    } else if (!member.pages && member.metrics && member.metrics->lasting_slow_watchers > 0) {
      finding.text = label_of(member) + " has " +
                     std::to_string(member.metrics->lasting_slow_watchers) +
                     " watches that are behind.";
    }
    if (!finding.text.empty()) findings.push_back(std::move(finding));
  }
  return findings;
}

}  // namespace etcd::doctor
