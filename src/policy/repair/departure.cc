#include "policy/repair/departure.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/plant.h"
#include "policy/repair/new_db.h"

namespace etcd::policy {

namespace {

constexpr int kMaxTransfersBeforeLeaving = 3;
constexpr std::chrono::minutes kPauseAfterFailedRepair{10};
constexpr std::chrono::milliseconds kNewDbPollInterval{50};
constexpr const char* kNoQuorumWithoutIt = "the other members are not a quorum without this one";

std::size_t count_running_voters(const std::vector<node::MemberReport>& reports) {
  return static_cast<std::size_t>(
      std::ranges::count_if(reports, [](const node::MemberReport& report) {
        return !report.member.is_learner && is_taking_part(report);
      }));
}

}  // namespace

void Departure::on_damage(const node::Fault& fault) {
  const RepairSite& site = member_.site;
  if (!site.options.is_enabled) return;
  if (!fault.is_fatal) {
    if (!has_begun_.exchange(true)) member_.jobs.post([this] { begin_round(); });
    return;
  }
  const bool is_alone = member_.node.cluster()->members.size() == 1;
  if (is_alone && !site.options.is_lossy && !may_rebuild_db(site)) return;
  const bool is_of_log =
      PLANTED(a_short_log_counts_as_damaged) && fault.finder == node::Finder::kLeader;
  const Status left = leave(is_of_log ? RepairKind::kNewMember : RepairKind::kNewDb, fault);
  const bool is_at_limit = left.error().code == Errc::kTooManyRequests;
  site.logger.error(is_at_limit ? "too many repairs" : "repair has failed",
                    {base::LogField(left.error())});
}

Status Departure::leave(RepairKind kind, const node::Fault& fault, const std::string& source) {
  const RepairSite& site = member_.site;
  const std::lock_guard lock(note_mutex_);
  if (member_.node.integrity().is_fenced()) return fail(Errc::kUnhealthy, "the member is fenced");
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  TRY(check_may_repair(site.options, kind));
  if (fault.finder != node::Finder::kRemoved)
    TRY(check_repair_count(note, site.start.paths(), unix_seconds(site.clock)));
  if (!site.options.restart) return fail(Errc::kUnsupported, "this process cannot restart itself");
  note.take_ids({member_.id, member_.cluster_id});
  note.begin(kind, fault, unix_seconds(site.clock));
  note.pending->source = source;
  note.pending->is_proven = !source.empty() && supply_.is_proven();
  TRY(write_note(site.files, site.start.data_folder, note));
  restart_for_repair(site, *note.pending);
  return fail(Errc::kIo, "the restart has failed");
}

void Departure::begin_round() {
  if (member_.node.integrity().is_fenced()) return;
  if (intake().is_busy()) return member_.jobs.after(kNewDbPollInterval, [this] { begin_round(); });
  member_.survey_others([this](const Reports& reports) { consider_leaving(reports); });
}

void Departure::consider_leaving(const Reports& reports) {
  if (hand_over_leadership(reports)) return;
  if (const Status allowed = check_allowed(); !allowed) {
    if (allowed.error().code == Errc::kTooManyRequests && wait_reason_ != allowed.error().detail)
      member_.site.logger.error("too many repairs", {base::LogField(allowed.error())});
    return retry(allowed.error().detail);
  }
  if (!quorum_remains(reports)) return leave_without_quorum(reports);
  if (const Status ready = supply_.prepare(reports); !ready) return retry(ready.error().detail);
  if (PLANTED(asks_before_it_announces)) return leave_or_retry(true);
  member_.node.integrity().set_leaving(node::Leaving::kForRepair, true);
  member_.survey_others([this](const Reports& again) { leave_or_retry(quorum_remains(again)); });
}

// Returns true if it has begun a transfer; the next round follows that.
bool Departure::hand_over_leadership(const Reports& reports) {
  const bool leads = member_.board.is_leader.load();
  if (!leads || std::ranges::none_of(reports, is_sound_voter) ||
      ++transfers_ > kMaxTransfersBeforeLeaving) {
    transfers_ = 0;
    return false;
  }
  member_.node.rank_successors(member_.jobs.then([this](const std::vector<MemberId>& ranked) {
    if (ranked.empty()) return begin_round();
    member_.node.move_leader(ranked.front(),
                             (member_.jobs.now() + member_.election_timeout).count(),
                             member_.jobs.then([this](const Status&) { begin_round(); }));
  }));
  return true;
}

Status Departure::check_allowed() const {
  const RepairSite& site = member_.site;
  if (!site.options.restart) return fail(Errc::kUnsupported, "this process cannot restart itself");
  TRY_ASSIGN(const RepairNote note, read_note(site.files, site.start.data_folder));
  TRY(check_may_repair(site.options, RepairKind::kNewDb));
  TRY(check_repair_count(note, site.start.paths(), unix_seconds(site.clock)));
  if (!note.has_failed_within(kPauseAfterFailedRepair, unix_seconds(site.clock))) return {};
  return fail(Errc::kUnhealthy, "the last attempt has failed a few minutes ago");
}

// One or two voters have no quorum without this member, however long it waits.
bool Departure::quorum_remains(const Reports& reports) const {
  const std::size_t voters = member_.count_voters();
  return voters <= 2 || member_.node.status().is_learner ||
         count_running_voters(reports) > voters / 2;
}

// After a lost quorum, only the survivor with the newest log can continue alone, and it needs a
// sound db for that. Any other stays, so that `etcdutl recover` elsewhere does not find it leaving.
void Departure::leave_without_quorum(const Reports& reports) {
  const bool is_quorum_lost = count_running_voters(reports) + 1 <= member_.count_voters() / 2;
  if (!is_quorum_lost) return retry(kNoQuorumWithoutIt);
  member_.look_at_raft(member_.jobs.then([this, reports](const raft::RaftStatus& own) {
    const auto keeps_up = [&](const node::MemberReport& report) {
      return report.state && std::pair(report.state->last_term, report.state->last_index) >=
                                 std::pair(own.last_term, own.last);
    };
    const bool has_newest_log =
        std::ranges::none_of(reports, keeps_up) && std::ranges::any_of(reports, is_taking_part);
    leave_or_retry(has_newest_log && supply_.prepare(reports));
  }));
}

void Departure::leave_or_retry(bool may_leave) {
  node::Integrity& integrity = member_.node.integrity();
  Status left = fail(Errc::kUnhealthy, kNoQuorumWithoutIt);
  if (may_leave) left = leave(RepairKind::kNewDb, *integrity.fault(), supply_.source());
  integrity.set_leaving(node::Leaving::kForRepair, false);
  retry(describe(left.error()));
}

// The pause is random, so that two members that have seen each other leaving do not meet again.
void Departure::retry(const std::string& reason) {
  if (intake().is_busy()) return begin_round();
  if (std::exchange(wait_reason_, reason) != reason)
    member_.site.logger.warn("repair is waiting", {{"reason", reason}});
  const std::chrono::milliseconds pause(500 + rng_.below(2000));
  member_.jobs.after(pause, [this] { begin_round(); });
}

}  // namespace etcd::policy
