// The checks of a pair with a witness, and of replicas.
#include <algorithm>

#include "base/time_text.h"
#include "doctor/checks.h"

namespace etcd::doctor {

namespace {

constexpr const char* kWitnessSection = "docs/operate/two-machines.md#states";
constexpr const char* kReplicaSection = "docs/operate/second-site.md#watch-the-lag";
constexpr Duration kMaxReplicaLag = std::chrono::seconds(10);

bool has_witness_state(const MemberFacts& member, std::string_view state) {
  return has_witness(member) && member.metrics->witness->state == state;
}

std::string describe_lag(const MemberFacts& replica) {
  const ReplicaLag& lag = *replica.metrics->replica;
  if (!lag.time) {
    return "The lag of the replica " + label_of(replica) +
           " is unknown, because it has not caught up since its start.";
  }
  return "The replica " + label_of(replica) + " had all writes " + rounded(*lag.time) +
         " ago, and knows of " + std::to_string(lag.entries) + " entries that it has not applied.";
}

bool keeps_up(const MemberFacts& replica) {
  return replica.metrics->replica->time.value_or(kMaxReplicaLag) < kMaxReplicaLag;
}

// Other learners leave their place when they are promoted, so only replicas count.
Findings check_learner_limit(const Facts& facts) {
  const std::int64_t replicas = std::ranges::count_if(
      facts.members, [](const MemberFacts& one) { return one.is_learner && is_replica(one); });
  std::vector<std::string> at_limit;
  for (const MemberFacts& member : facts.members) {
    if (member.metrics && member.metrics->max_learners && *member.metrics->max_learners <= replicas)
      at_limit.push_back(label_of(member));
  }
  if (replicas == 0 || at_limit.empty()) return {};
  return {{.severity = Severity::kWarning,
           .text = "Replicas use up the learner limit, so no member can join or replace itself. "
                   "Set --max-learners (ETCD_MAX_LEARNERS) to " +
                   std::to_string(replicas + 1) + " on " + in_words(at_limit) + ".",
           .manual = "docs/operate/second-site.md#the-learner-limit"}};
}

}  // namespace

bool has_witness(const MemberFacts& member) {
  return member.metrics && member.metrics->witness && member.metrics->witness->state != "idle";
}

bool is_replica(const MemberFacts& member) {
  return member.metrics && member.metrics->replica;
}

Findings check_witness(const Facts& facts) {
  Findings findings;
  for (const MemberFacts& member : facts.members) {
    if (!has_witness(member) || has_witness_state(member, "paired")) continue;
    const WitnessReport& witness = *member.metrics->witness;
    const std::int64_t since_ns =
        std::min<std::int64_t>(witness.since_s, UINT32_MAX) * 1'000'000'000;
    const std::string text =
        has_witness_state(member, "alone")
            ? " has been alone since " + base::utc_time(since_ns) +
                  ", so new writes have one copy: "
            : " is unprotected, so the loss of a member may stop the cluster: ";
    findings.push_back(
        {.text = label_of(member) + text + witness.reason + ".", .manual = kWitnessSection});
  }
  return findings;
}

Findings check_replicas(const Facts& facts) {
  Findings findings = check_learner_limit(facts);
  const auto warn = [&](std::string text, const char* manual) {
    findings.push_back({.severity = Severity::kWarning, .text = std::move(text), .manual = manual});
  };
  for (const MemberFacts& member : facts.members) {
    if (is_replica(member) && !member.is_learner) {
      warn(label_of(member) + " votes, but has --replica. If it loses its disk, it returns " +
               "without a vote. Remove that setting.",
           "docs/operate/second-site.md#a-planned-switch");
    } else if (is_replica(member) && !keeps_up(member)) {
      const char* const loss = member.metrics->replica->time
                                   ? " A switch to it would lose the later writes."
                                   : " A switch to it may lose any number of writes.";
      warn(describe_lag(member) + loss, kReplicaSection);
    }
    if (member.is_learner || !member.metrics || !member.metrics->remove_absent_after) continue;
    warn(label_of(member) + " has --remove-absent-after. If the link to a replica is down for " +
             rounded(*member.metrics->remove_absent_after) + ", the cluster removes that replica.",
         "docs/operate/second-site.md#limits");
  }
  return findings;
}

std::vector<std::string> describe_sites(const Facts& facts) {
  std::vector<std::string> notes;
  std::vector<std::string> paired;
  for (const MemberFacts& member : facts.members) {
    if (has_witness_state(member, "paired")) paired.push_back(label_of(member));
    if (is_replica(member) && member.is_learner && keeps_up(member))
      notes.push_back(describe_lag(member));
  }
  if (paired.size() == 2)
    notes.insert(notes.begin(), in_words(paired) + " are paired: either can continue alone.");
  return notes;
}

}  // namespace etcd::doctor
