#include "node/disk_space/disk_alarm.h"

#include <algorithm>
#include <utility>

#include "cluster/full_disks.h"

namespace etcd::node {

namespace {

constexpr std::chrono::milliseconds kAlarmLookInterval(50);
// Under the alarm, a disk needs more space to count as not full. SpaceMeter judges anew by then.
constexpr std::chrono::milliseconds kTimeToMeasure(500);

bool reports_full_disk(const MemberReport& report) {
  return report.own_state() != nullptr && report.state->has_full_disk;
}

bool reports_space(const MemberReport& report) {
  if (!report.state) return report.is_reachable;
  return report.own_state() != nullptr && !report.state->has_full_disk &&
         report.state->condition == Condition::kSound;
}

// A member that does not answer may still work with the others. It is down if all members that
// answer say that they do not reach it either, and there is one.
bool is_down(const MemberReport& silent, const std::vector<MemberReport>& reports) {
  const auto may_reach_it = [&](const MemberReport& other) {
    if (!other.is_reachable) return false;
    return !other.state || std::ranges::count(other.state->connected, silent.member.id) > 0;
  };
  return !silent.is_reachable && std::ranges::any_of(reports, &MemberReport::is_reachable) &&
         std::ranges::none_of(reports, may_reach_it);
}

// One of two voters is enough if the voter with space can continue alone. Both members go by that
// voter's ticket, or else one would end the alarm that the other raises.
bool is_one_of_two_enough(const MemberReport& other, const Board& board) {
  const MemberState* const partner = other.own_state();
  if (partner == nullptr) return false;
  if (board.disk.is_full.load()) return partner->has_witness && !partner->lacks_usable_ticket;
  return board.has_usable_ticket.load() && !partner->is_alone;
}

}  // namespace

bool has_full_disks_alarm(const cluster::View& cluster) {
  return std::ranges::count(cluster.alarms, cluster::kFullDisksAlarm) > 0;
}

DiskAlarm::DiskAlarm(const Options& options, Dependencies dependencies)
    : options_(options), with_(std::move(dependencies)), answers_(with_.wakeup) {}

void DiskAlarm::step(Duration now) {
  DiskState& disk = with_.board.disk;
  if (std::vector<std::vector<MemberReport>> answers; is_surveying_ && answers_.drain(answers)) {
    is_surveying_ = false;
    decide(answers.front());
  }
  const bool is_full = disk.is_full.load();
  if (std::exchange(was_full_, is_full) != is_full) next_look_ = next_survey_ = now;
  if (now < next_look_) return;
  next_look_ = now + kAlarmLookInterval;
  const auto cluster = with_.board.cluster.view();
  const bool has_alarm = has_full_disks_alarm(*cluster);
  if (disk.has_alarm.exchange(has_alarm) != has_alarm) {
    next_survey_ = now + kTimeToMeasure;
    // So `alarm disarm` helps a disk that is between the levels at which the alarm begins and ends.
    if (!has_alarm && !disk.is_exhausted.load()) disk.is_full.store(false);
  }
  if (!is_full) {
    disk.others_have_space.store(false);
    disk.should_hand_over.store(false);
  }
  if ((!is_full && !has_alarm) || is_surveying_ || now < next_survey_) return;
  next_survey_ = now + options_.election_timeout / 2;
  begin_survey(*cluster);
}

void DiskAlarm::begin_survey(const cluster::View& cluster) {
  std::vector<cluster::Member> others = cluster.members;
  std::erase_if(others, [&](const cluster::Member& one) {
    return one.is_learner || one.id == options_.member || with_.board.is_alone.load();
  });
  is_surveying_ = true;
  with_.survey(others,
               [this](std::vector<MemberReport> reports) { answers_.push(std::move(reports)); });
}

// `reports` are those of the other voters.
void DiskAlarm::decide(const std::vector<MemberReport>& reports) {
  const auto cluster = with_.board.cluster.view();
  const cluster::Member* const self = cluster->find(options_.member);
  const bool is_voter = self != nullptr && !self->is_learner;
  const bool is_full = with_.board.disk.is_full.load();
  const std::ptrdiff_t voters = std::ssize(reports) + (is_voter ? 1 : 0);
  const bool is_one_enough =
      is_voter && voters == 2 && is_one_of_two_enough(reports.front(), with_.board);
  const std::ptrdiff_t quorum = is_one_enough ? 1 : voters / 2 + 1;
  const std::ptrdiff_t with_space = std::ranges::count_if(reports, reports_space);
  with_.board.disk.others_have_space.store(is_full && with_space >= quorum);
  with_.board.disk.should_hand_over.store(false);
  if (!is_voter || with_.board.leader.load() == 0) return;

  const std::ptrdiff_t full = std::ranges::count_if(reports, reports_full_disk) + (is_full ? 1 : 0);
  const std::ptrdiff_t down =
      std::ranges::count_if(reports, [&](const auto& one) { return is_down(one, reports); });
  if (has_full_disks_alarm(*cluster)) {
    if (options_.is_manual || with_space + (is_full ? 0 : 1) < quorum) return;
    with_.logger.info("ending the alarm NOSPACE, since a majority has disk space again");
    propose(apply::AlarmAction::kDeactivate);
  } else if (voters - full - (is_full ? down : 0) < quorum) {
    with_.logger.warn("raising the alarm NOSPACE, since no majority has disk space",
                      {{"full-members", full}, {"voting-members", voters}});
    propose(apply::AlarmAction::kActivate);
  } else {
    with_.board.disk.should_hand_over.store(is_full);
  }
}

void DiskAlarm::propose(apply::AlarmAction action) const {
  with_.propose({.action = action,
                 .member = cluster::kFullDisksAlarm.member,
                 .alarm = cluster::kFullDisksAlarm.type});
}

}  // namespace etcd::node
