#include "policy/archive/turn.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "archive/log_writer.h"
#include "base/plant.h"

namespace etcd::policy {

namespace {

constexpr std::int64_t kReportLastsNs = 3'000'000'000;

std::vector<MemberId> order_of(const cluster::View& view, MemberId leader) {
  std::vector<MemberId> order;
  for (const cluster::Member& member : view.members) {
    if (!member.is_learner) order.push_back(member.id);
  }
  std::ranges::sort(order, {}, [&](MemberId id) { return std::pair(id != leader, id); });
  return order;
}

}  // namespace

ArchiveTurn::ArchiveTurn(MemberId self, std::int64_t now_ns, const ArchiveSettings& own,
                         const SettingsByVoter& saved)
    : self_(self), begun_ns_(now_ns), own_(own) {
  for (const auto& [id, settings] : saved) voters_[id].settings = settings;
}

void ArchiveTurn::set_members(const cluster::View& view) {
  const std::lock_guard lock(mutex_);
  std::map<MemberId, Voter> voters;
  for (const cluster::Member& member : view.members) {
    if (member.id != self_ && !member.is_learner) voters[member.id] = voters_[member.id];
  }
  voters_.swap(voters);
  knows_members_ = true;
}

void ArchiveTurn::heard(MemberId member, const std::optional<ArchiveReport>& report,
                        std::int64_t now_ns) {
  const std::lock_guard lock(mutex_);
  Voter removed;  // Its last report may still call for a new base.
  Voter& voter = voters_.contains(member) ? voters_[member] : removed;
  voter.settings = report ? report->settings : std::nullopt;
  voter.has_answered = true;
  voter.silent_rounds = 0;
  if (!report) return;
  if (report->wrote_wrong_state && !voter.report.wrote_wrong_state) needs_base_ = true;
  if (report->settled_disputes > voter.report.settled_disputes) needs_base_ = true;
  voter.report = *report;
  voter.first_report_ns = voter.first_report_ns.value_or(now_ns);
  voter.report_ns = now_ns;
}

const ArchiveTurn::Voter* ArchiveTurn::taking_part(MemberId member, std::int64_t now_ns) const {
  const auto found = voters_.find(member);
  if (found == voters_.end()) return nullptr;
  const Voter& voter = found->second;
  if (!voter.first_report_ns || now_ns - voter.report_ns > kReportLastsNs) return nullptr;
  const bool lacks_key = voter.report.settings && !voter.report.settings->has_key;
  return own_.has_key && lacks_key ? nullptr : &voter;
}

void ArchiveTurn::look(const cluster::View& view, MemberId leader, std::int64_t now_ns) {
  if (leader == MemberId(0)) return;  // nothing is committed: all stays as it is
  const std::lock_guard lock(mutex_);
  if (!first_leader_ns_) first_leader_ns_ = now_ns;
  const auto comes_first = [&](MemberId member) {
    const Voter* const voter = taking_part(member, now_ns);
    if (voter == nullptr) return false;
    if (voter->report.is_writing) return voter->report.behind_ms < archive::kMaxLag.count();
    // Under a leader without an archive, members that have started together would begin together.
    const std::int64_t since_ns = std::max(*voter->first_report_ns, *first_leader_ns_);
    return !has_been_writer_ && now_ns - since_ns < 2 * kReportLastsNs;
  };
  const auto checks = [&](MemberId member) {
    const Voter* const voter = taking_part(member, now_ns);
    return voter != nullptr && (!voter->report.settings || voter->report.settings->checks);
  };
  const std::vector<MemberId> order = order_of(view, leader);
  const auto self = std::ranges::find(order, self_);
  const bool has_asked = now_ns - begun_ns_ > kReportLastsNs;
  is_writer_ = self != order.end() && (self == order.begin() || has_asked) &&
               std::none_of(order.begin(), self, comes_first);
  has_been_writer_ = has_been_writer_ || is_writer_;
  is_checker_ = self != order.end() && has_asked && std::none_of(self + 1, order.end(), checks);
}

void ArchiveTurn::end_round() {
  const std::lock_guard lock(mutex_);
  for (auto& [id, voter] : voters_)
    voter.silent_rounds = std::min(voter.silent_rounds + 1, kKeyHolderRounds);
}

bool ArchiveTurn::awaits_first_answers() const {
  const std::lock_guard lock(mutex_);
  return !knows_members_ || std::ranges::any_of(voters_, [](const auto& voter) {
    return !voter.second.has_answered && voter.second.silent_rounds < kFirstAnswerRounds;
  });
}

ArchiveTurn::KeyHolder ArchiveTurn::key_holder() const {
  const bool is_unknown = awaits_first_answers();
  const std::lock_guard lock(mutex_);
  KeyHolder holder = KeyHolder::kNone;
  for (const auto& [id, voter] : voters_) {
    if (!voter.settings || !voter.settings->has_key) continue;
    if (!voter.report.wrote_wrong_state && voter.silent_rounds < kKeyHolderRounds)
      return KeyHolder::kRunning;
    holder = KeyHolder::kAbsent;
  }
  return is_unknown ? KeyHolder::kUnknown : holder;
}

std::optional<archive::Keep> ArchiveTurn::longest(archive::Keep own) const {
  if (awaits_first_answers()) return std::nullopt;
  if (PLANTED(archive_expires_by_its_own_retention)) return own;
  for (const auto& [id, settings] : last_reported()) {
    own.age_ms = std::max(own.age_ms, settings.keep.count());
    own.bases = std::max<std::size_t>(own.bases, settings.keep_bases);
    own.needs_check = own.needs_check || settings.checks;
  }
  return own;
}

SettingsByVoter ArchiveTurn::last_reported() const {
  const std::lock_guard lock(mutex_);
  SettingsByVoter reported;
  for (const auto& [id, voter] : voters_) {
    if (voter.settings) reported[id] = *voter.settings;
  }
  return reported;
}

bool ArchiveTurn::take_need_for_base() {
  const std::lock_guard lock(mutex_);
  return std::exchange(needs_base_, false);
}

std::string ArchiveTurn::base_of_other_writer(std::int64_t now_ns) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [id, voter] : voters_) {
    if (now_ns - voter.report_ns <= kReportLastsNs && !voter.report.base.empty())
      return voter.report.base;
  }
  return {};
}

}  // namespace etcd::policy
