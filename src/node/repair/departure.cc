#include "node/repair/departure.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "node/repair/member_folder.h"

namespace etcd::node {

namespace {

constexpr int kMaxTransfersBeforeLeaving = 3;
// The others ask once a second whether this member may have written its state to the archive.
constexpr std::chrono::seconds kMinTimeFenced{3};
constexpr std::chrono::minutes kPauseAfterFailedRepair{10};

RepairKind repair_for(const Fault& fault) {
  return fault.kind == Fault::Kind::kDamagedLog ? RepairKind::kNewMember : RepairKind::kNewDb;
}

bool is_sound_voter(const MemberReport& report) {
  return !report.member.is_learner && is_taking_part(report) &&
         (!report.state || report.state->condition == Condition::kSound);
}

}  // namespace

void Departure::on_fault(const Fault& fault) {
  const RepairSite& site = member_.site;
  if (!site.options.is_enabled) return;
  if (!fault.is_fatal) {
    if (fault.kind == Fault::Kind::kDifferentState)
      member_.jobs.post([this, fault] { note_difference(fault); });
    if (!has_begun_.exchange(true)) member_.jobs.post([this] { begin_round(); });
    return;
  }
  const bool is_alone = member_.node.cluster()->members.size() == 1;
  const bool has_source =
      !is_alone || site.options.restore_from_archive || check_own_source(RepairNote());
  if (!has_source) return;
  const Status left = leave(repair_for(fault), fault);
  const bool is_at_limit = left.error().code == Errc::kTooManyRequests;
  site.logger.error(is_at_limit ? "too many repairs" : "repair has failed",
                    {base::LogField(left.error())});
}

// Nothing in the files shows a difference, so without the note a restart would lift the fence.
void Departure::note_difference(const Fault& fault) {
  if (fenced_since_ || !member_.site.options.restart) return;
  fenced_since_ = member_.jobs.now();
  const std::lock_guard lock(note_mutex_);
  (void)write_pending(RepairKind::kNewDb, fault);  // leave() reports why this fails.
}

Status Departure::write_pending(RepairKind kind, const Fault& fault) {
  const RepairSite& site = member_.site;
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  TRY(check_may_repair(site, fault.finder == kFoundRemoved ? RepairNote() : note, kind));
  if (!site.options.restart) return fail(Errc::kUnsupported, "this process cannot restart itself");
  note.cluster = member_.cluster_id;
  note.member = member_.id;
  note.begin(kind, fault, unix_seconds(site.clock));
  return write_note(site.files, site.start.data_folder, note);
}

Status Departure::leave(RepairKind kind, const Fault& fault) {
  const RepairSite& site = member_.site;
  const std::lock_guard lock(note_mutex_);
  // A fatal fault in the db must not hide that the state differs.
  const Fault worst = member_.node.integrity().fault().value_or(fault);
  TRY(write_pending(
      kind, {std::max(worst.kind, fault.kind), fault.finder, fault.detail, fault.is_fatal}));
  site.logger.warn("restarting for a repair", {{"kind", name_of(kind)}, {"reason", fault.detail}});
  site.options.restart();
  return fail(Errc::kIo, "the restart has failed");
}

void Departure::begin_round() {
  member_.survey_others([this](const Reports& reports) { consider_leaving(reports); });
}

void Departure::consider_leaving(const Reports& reports) {
  if (hand_over_leadership(reports)) return;
  if (!member_.site.options.restart) return retry("this process cannot restart itself");
  if (fenced_since_ && member_.jobs.now() - *fenced_since_ < kMinTimeFenced)
    return retry("the other members have to learn that this one differs");
  if (const Status source = check_source(reports); !source) {
    if (source.error().code == Errc::kTooManyRequests && wait_reason_ != source.error().detail)
      member_.site.logger.error("too many repairs", {base::LogField(source.error())});
    return retry(source.error().detail);
  }
  if (PLANTED(asks_before_it_announces)) return leave_if_quorum_remains(reports);
  member_.node.integrity().set_leaving(true);
  member_.survey_others([this](const Reports& again) { leave_if_quorum_remains(again); });
}

// Returns true if it has begun a transfer; the next round follows that.
bool Departure::hand_over_leadership(const Reports& reports) {
  std::vector<MemberId> successors;
  for (const MemberReport& report : reports) {
    if (is_sound_voter(report)) successors.push_back(report.member.id);
  }
  const bool leads = member_.board.is_leader.load();
  if (!leads || successors.empty() || ++transfers_ > kMaxTransfersBeforeLeaving) {
    transfers_ = 0;
    return false;
  }
  member_.node.move_leader(successors[rng_.below(successors.size())],
                           (member_.jobs.now() + member_.election_timeout).count(),
                           member_.jobs.then([this](const Status&) { begin_round(); }));
  return true;
}

Status Departure::check_source(const Reports& reports) const {
  const RepairSite& site = member_.site;
  const Fault fault = *member_.node.integrity().fault();
  TRY_ASSIGN(const RepairNote note, read_note(site.files, site.start.data_folder));
  TRY(check_may_repair(site, note, repair_for(fault)));
  if (note.has_failed_within(kPauseAfterFailedRepair, unix_seconds(site.clock)))
    return fail(Errc::kUnhealthy, "the last attempt has failed a few minutes ago");
  const bool has_sender = std::ranges::any_of(reports, [&](const MemberReport& report) {
    const MemberState* const state = report.own_state();
    return state != nullptr && state->condition == Condition::kSound &&
           state->applied.value >= member_.board.saved_snapshot.load();
  });
  const auto sound = static_cast<std::size_t>(std::ranges::count_if(reports, is_sound_voter));
  const bool can_be_replaced = site.options.may_change_id() && sound > member_.count_voters() / 2;
  if (can_be_replaced || (has_sender && repair_for(fault) == RepairKind::kNewDb)) return {};
  if (fault.kind == Fault::Kind::kDamagedDb && check_own_source(note)) return {};
  return fail(Errc::kNotExist, "no sound member can send a database");
}

// Only an attempt shows whether the WAL or the archive is enough, and it interrupts the service.
Status Departure::check_own_source(const RepairNote& note) const {
  const RepairSite& site = member_.site;
  const std::string first_segment =
      base::join_path(MemberFolder(site.files, site.start).wal(), wal::SegmentName{}.text());
  const bool may_exist = site.options.write_db_from_archive || site.files.exists(first_segment);
  const bool has_failed = note.has_failed_within(std::chrono::hours(24), unix_seconds(site.clock));
  return may_exist && !has_failed ? Status() : fail(Errc::kNotExist);
}

// One or two voters have no quorum without this member, however long it waits.
void Departure::leave_if_quorum_remains(const Reports& reports) {
  const auto remaining = std::ranges::count_if(reports, [](const MemberReport& report) {
    return !report.member.is_learner && is_taking_part(report);
  });
  const std::size_t voters = member_.count_voters();
  const bool may_leave = voters <= 2 || member_.node.status().is_learner ||
                         static_cast<std::size_t>(remaining) > voters / 2;
  Status left = fail(Errc::kUnhealthy, "the other members are not a quorum without this one");
  const Fault fault = *member_.node.integrity().fault();
  if (may_leave) left = leave(repair_for(fault), fault);
  member_.node.integrity().set_leaving(false);
  retry(describe(left.error()));
}

// The pause is random, so that two members that have seen each other leaving do not meet again.
void Departure::retry(const std::string& reason) {
  if (std::exchange(wait_reason_, reason) != reason)
    member_.site.logger.warn("repair is waiting", {{"reason", reason}});
  const std::chrono::milliseconds pause(500 + rng_.below(2000));
  member_.jobs.after(pause, [this] { begin_round(); });
}

}  // namespace etcd::node
