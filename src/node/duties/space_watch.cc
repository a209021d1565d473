#include "node/duties/space_watch.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "base/go_text.h"
#include "base/plant.h"
#include "cluster/full_disks.h"
#include "mvcc/key_groups.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;
// An alarm that is still there after this is ended again.
constexpr std::int64_t kEndAgainNs = 5 * kSecondNs;
// An alarm that a full db has caused may take this long to reach the log, as during an election.
constexpr std::chrono::nanoseconds kMaxAlarmDelay = std::chrono::seconds(30);
// As Kubernetes does, to the revision of five minutes before; but more often, so that what is
// deleted now has gone in six minutes.
constexpr PeriodicCompaction kKubernetes{.period_ns = 300 * kSecondNs, .pause_ns = 60 * kSecondNs};
// The API server writes the first key when it compacts for the first time, five minutes after its
// start, and the second key at once. A db may be full before the first compaction.
constexpr std::array<std::string_view, 2> kKubernetesKeys = {"compact_rev_key",
                                                             "/registry/namespaces/kube-system"};
constexpr std::size_t kGroupsInWarning = 3;

bool is_kubernetes(const mvcc::ReadView& state) {
  return std::ranges::any_of(kKubernetesKeys, [&](std::string_view key) {
    return state.index().find(key, state.revision()).has_value();
  });
}

std::string text(const std::vector<mvcc::KeyGroup>& groups) {
  std::string text;
  for (const mvcc::KeyGroup& group : groups) {
    text += (text.empty() ? "" : ", ") + group.prefix + " (" +
            base::human_bytes(static_cast<std::uint64_t>(group.bytes)) + ")";
  }
  return text;
}

// With what waits in memory: it takes room as well.
apply::DbSize size_of(const apply::StateMachine& machine) {
  apply::DbSize size = machine.db_size();
  size.in_use += static_cast<std::int64_t>(machine.unflushed_bytes());
  return size;
}

}  // namespace

SpaceWatch::SpaceWatch(const Options& options, Outlets outlets, base::Logger& logger)
    : quota_(options.quota),
      member_(options.member),
      has_retention_(options.has_retention),
      outlets_(std::move(outlets)),
      logger_(logger),
      kubernetes_(kKubernetes, outlets_.compact, logger, {}) {}

std::int64_t SpaceWatch::step(apply::StateMachine& machine, bool leads, std::int64_t now_ns) {
  warn(machine);
  end_alarms(machine, leads, now_ns);
  const bool helps = compacts_for_kubernetes(machine) && leads;
  return kubernetes_.step({.revision = machine.store().revision(), .leads = helps, .ns = now_ns});
}

// People raise their alarms under the id 0, as a rule.
bool SpaceWatch::is_short_of_space(const apply::StateMachine& machine) const {
  const auto alarms = machine.cluster().alarms().list(cluster::AlarmType::kNoSpace);
  const auto has_id = [](const cluster::Alarm& alarm) { return alarm.member != MemberId(0); };
  return quota_.level(size_of(machine)) > 0 || std::ranges::any_of(alarms, has_id);
}

// A person may raise the alarm to stop all writes, so the alarm alone proves nothing. The request
// that raises it is refused, so a full file may stay a little below the quota.
bool SpaceWatch::compacts_for_kubernetes(const apply::StateMachine& machine) {
  const apply::DbSize size = size_of(machine);
  if (!machine.cluster().alarms().any(cluster::AlarmType::kNoSpace) || quota_.has_room(size)) {
    reached_quota_ = false;
  } else if (size.total >= quota_.bytes - quota_.bytes / 20) {
    reached_quota_ = true;
  }
  const auto alarms = machine.cluster().alarms().list(cluster::AlarmType::kNoSpace);
  const bool has_full_disks = std::ranges::count(alarms, cluster::kFullDisksAlarm) > 0;
  return (reached_quota_ || has_full_disks) && !quota_.is_manual && !has_retention_ &&
         is_kubernetes(machine.store().state());
}

// Once for each level, and again only after the use has been clearly below it.
void SpaceWatch::warn(apply::StateMachine& machine) {
  apply::DbSize size = machine.db_size();
  if (size.in_use == size.total) return;  // the free pages are not known yet
  const int level = quota_.level(size);
  if (level > warned_level_) {
    auto groups = mvcc::groups_below(machine.store().index().view(), {}).groups;
    groups.resize(std::min(groups.size(), kGroupsInWarning));
    logger_.warn("the database is nearly full", {{"in-use-bytes", size.in_use},
                                                 {"quota-size-bytes", quota_.bytes},
                                                 {"largest-prefixes", text(groups)}});
  }
  size.in_use += quota_.bytes / 20;
  warned_level_ = std::max(level, std::min(warned_level_, quota_.level(size)));
}

void SpaceWatch::end_alarms(const apply::StateMachine& machine, bool leads, std::int64_t now_ns) {
  const bool has_room = quota_.has_room(size_of(machine));
  const cluster::Cluster& cluster = machine.cluster();
  const auto is_up = [&](const cluster::Alarm& alarm) { return alarm.member == member_; };
  const auto alarms = cluster.alarms().list(cluster::AlarmType::kNoSpace);
  if (!has_room) alarm_expected_until_ns_ = now_ns + kMaxAlarmDelay.count();
  was_full_ =
      now_ns < alarm_expected_until_ns_ || (was_full_ && std::ranges::any_of(alarms, is_up));
  // A cluster applies no request in its first term, so an alarm of that term came with a restore.
  if (!inherited_) {
    inherited_ = machine.applied_term() <= Term(1) ? alarms : std::vector<cluster::Alarm>();
  }
  std::erase_if(*inherited_,
                [&](const cluster::Alarm& one) { return std::ranges::count(alarms, one) == 0; });
  if (now_ns < end_again_ns_ || quota_.is_manual) return;
  for (const cluster::Alarm& alarm : alarms) {
    const bool is_own = alarm.member == member_ || PLANTED(ends_the_alarm_of_another_member);
    const bool has_no_owner = leads && is_orphaned(alarm, cluster.membership());
    if (!(is_own && has_room && was_full_) && !has_no_owner) continue;
    logger_.info("ending the alarm NOSPACE, since there is room again",
                 {{"alarm-member-id", cluster::to_hex(alarm.member)},
                  {"in-use-bytes", machine.db_size().in_use},
                  {"quota-size-bytes", quota_.bytes}});
    end_again_ns_ = now_ns + kEndAgainNs;
    outlets_.end_alarm(alarm.member);
  }
}

// A person may raise an alarm under any id, most often 0; such an alarm stays. If the db is still
// full when an alarm has ended, the next write raises a new one.
bool SpaceWatch::is_orphaned(const cluster::Alarm& alarm,
                             const cluster::Membership& members) const {
  if (members.is_removed(alarm.member)) return true;
  return alarm.member != MemberId(0) && members.find(alarm.member) == nullptr && inherited_ &&
         std::ranges::count(*inherited_, alarm) > 0;
}

}  // namespace etcd::node
