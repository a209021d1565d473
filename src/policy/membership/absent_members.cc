#include "policy/membership/absent_members.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "base/plant.h"

namespace etcd::policy {

namespace {

constexpr std::size_t kMinVotersKept = 3;
constexpr std::chrono::nanoseconds kMaxAbsenceCheckInterval = std::chrono::seconds(10);

// After its removal, such a member would return through that voter, and keep another set of files.
bool is_reached_by_a_voter(MemberId id, const std::vector<node::MemberReport>& reports) {
  return std::ranges::any_of(reports, [&](const node::MemberReport& report) {
    const node::MemberState* const state = report.own_state();
    return state != nullptr && !report.member.is_learner &&
           std::ranges::count(state->connected, id) > 0;
  });
}

}  // namespace

void AbsentMembers::begin_round() {
  const std::uint64_t term = member_.board.led_term.load();
  if (std::exchange(term_, term) != term) absent_since_.clear();
  if (term == 0) return next_round();
  member_.survey_others(
      [this](const std::vector<node::MemberReport>& reports) { take_reports(reports); });
}

// A member that waits for a new db is present. One with new peer URLs may still use its old ones.
bool AbsentMembers::is_present(const node::MemberReport& report) const {
  const bool is_connected = member_.contact.is_known() &&
                            member_.contact.with(report.member.id, member_.jobs.now().count());
  return is_connected || (report.state ? report.own_state() != nullptr : report.is_reachable);
}

bool AbsentMembers::is_unwanted(const node::MemberReport& report) const {
  const auto& ask = member_.site.options.is_unwanted;
  return ask && ask(report.member.name);
}

void AbsentMembers::take_reports(const std::vector<node::MemberReport>& reports) {
  const std::chrono::nanoseconds now = member_.jobs.now();
  const bool has_spare_voters =
      member_.count_voters() > kMinVotersKept || PLANTED(removes_below_three);
  const auto before = std::exchange(absent_since_, {});
  MemberId overdue;
  for (const node::MemberReport& report : reports) {
    if (is_present(report) || is_reached_by_a_voter(report.member.id, reports)) continue;
    const auto known = before.find(report.member.id);
    const auto since = absent_since_[report.member.id] =
        known == before.end() ? now : known->second;
    const bool may_go = report.member.is_learner || has_spare_voters;
    const bool is_late = may_go && now - since >= member_.site.options.remove_absent_after;
    if (is_late || (known != before.end() && is_unwanted(report))) overdue = report.member.id;
  }
  if (overdue == MemberId(0) || member_.board.led_term.load() != term_) return next_round();
  remove(overdue);
}

void AbsentMembers::remove(MemberId id) {
  member_.site.logger.warn(
      "removing an absent member",
      {{"removed-member-id", cluster::to_hex(id)},
       {"absent-for", base::format_duration(member_.jobs.now() - absent_since_.at(id))}});
  member_.node.change_membership(
      {.type = raft::ConfChangeType::kRemoveNode, .node_id = id, .context = {}}, 0,
      member_.jobs.then([this](const Status&) { next_round(); }));
}

void AbsentMembers::next_round() {
  const auto interval =
      std::min(member_.site.options.remove_absent_after / 4, kMaxAbsenceCheckInterval);
  member_.jobs.after(interval, [this] { begin_round(); });
}

}  // namespace etcd::policy
