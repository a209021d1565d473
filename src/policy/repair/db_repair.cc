#include "policy/repair/db_repair.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "datadir/replace_db.h"
#include "policy/repair/new_db.h"

namespace etcd::policy {

namespace {

// After a power loss the other members may start a moment later than this one.
constexpr std::chrono::seconds kWaitForSource{5};
// A member that can still run is of more use with its vote than waiting without it.
constexpr std::chrono::seconds kWaitBeforeRunningAsItIs{60};

bool is_sound_peer(const node::PeerProbe& probe, const RepairNote& note) {
  return probe.state && probe.state->condition == node::Condition::kSound &&
         probe.state->cluster == note.cluster && probe.state->member != note.member;
}

// Go's members cannot say, and count as sound.
bool has_sound_quorum(const node::PeerProbe& list, const std::vector<node::PeerProbe>& probes) {
  std::size_t voters = 0;
  std::set<MemberId> sound;
  for (const cluster::Member& member : list.members) voters += member.is_learner ? 0 : 1;
  for (const node::PeerProbe& probe : probes) {
    const cluster::Member* const self = probe.cluster == list.cluster ? probe.self() : nullptr;
    if (self == nullptr || self->is_learner) continue;
    if (probe.state && probe.state->condition != node::Condition::kSound) continue;
    if (probe.state && probe.state->is_alone) return true;
    sound.insert(self->id);
  }
  return sound.size() > voters / 2;
}

}  // namespace

Status DbRepair::take_prepared_db() {
  if (note_.pending->source.empty() || !site_.files.exists(paths_.new_db())) return {};
  source_url_ = note_.pending->source;
  return take_new_db({}, note_.pending->is_proven ? Containment::kProven : Containment::kUnknown);
}

void DbRepair::use_log(const MemberLog& log) {
  const std::vector<raft::Entry>& entries = log.opened.entries;
  snapshot_index_ = log.snapshot.index;
  commit_index_ = log.opened.hard_state.commit;
  log_ = {.has_sound_log = true,
          .term = log.opened.hard_state.term,
          .last_index = entries.empty() ? log.snapshot.index : entries.back().index,
          .last_term = entries.empty() ? log.snapshot.term : entries.back().term};
}

// A start cannot compare a peer's db with the damaged db, which may therefore be the last copy.
Status DbRepair::take_received_db() {
  const auto received = intake_.take();
  return received ? take_new_db(*received, Containment::kUnknown) : Status();
}

Status DbRepair::step(const Round& round) {
  const Probes& probes = round.probes;
  is_alone_ = round.is_alone;
  const auto current = std::ranges::find_if(probes, [&](const node::PeerProbe& probe) {
    return probe.is_current && probe.cluster == note_.cluster;
  });
  const bool has_quorum = current != probes.end();
  is_quorum_sound_ = has_quorum && has_sound_quorum(*current, probes);
  if (!log_.has_sound_log) return replace_member_instead("its WAL is damaged too");
  // While no other member answers, this one is of no use yet, and waits for a source below.
  const auto is_other_member = [&](const node::PeerProbe& probe) {
    return probe.state ? probe.state->member != note_.member : !probe.members.empty();
  };
  TRY_ASSIGN(const bool is_replayed,
             std::ranges::any_of(probes, is_other_member) ? try_own_log() : false);
  if (is_replayed) return {};
  // The peer may have another history, and the WAL may hold writes that it lacks.
  const auto has_other_history = [&](const node::PeerProbe& probe) {
    if (!probe.is_current || probe.cluster != note_.cluster) return false;
    const bool leads = probe.state && probe.state->leader == probe.state->member;
    return std::ranges::count(probe.members, note_.member, &cluster::Member::id) == 0 ||
           (leads && probe.state->term >= log_.term && probe.state->last_index < commit_index_);
  };
  if (const auto other = std::ranges::find_if(probes, has_other_history); other != probes.end()) {
    TRY_ASSIGN(const bool is_repaired, try_own_sources());
    if (is_repaired) return {};
    return give_up(other->url + " does not list this member, or lacks entries that it has; " +
                   std::string(node::kChoices));
  }
  if (!note_.pending->fault.is_fatal && round.waited >= kWaitBeforeRunningAsItIs)
    return give_up(wait_reason_);
  if (const node::PeerProbe* const source = choose_source(probes)) {
    request_db_from(*source);
    return {};
  }
  if (is_alone_ || round.waited >= kWaitForSource) {
    TRY_ASSIGN(const bool is_repaired, try_own_sources());
    if (is_repaired) return {};
    if (is_alone_) return give_up(describe(*own_sources_error_));
    const auto is_ours = [&](const node::PeerProbe& probe) { return is_sound_peer(probe, note_); };
    if (is_quorum_sound_ && std::ranges::none_of(probes, is_ours))
      return replace_member_instead("no other member can send a database");
  }
  wait("no sound member answers that has applied index " + std::to_string(snapshot_index_.value));
  return {};
}

// The leader is best, since it keeps its log for the transfer. Sources take turns if they fail.
const node::PeerProbe* DbRepair::choose_source(const Probes& probes) const {
  const node::PeerProbe* best = nullptr;
  const auto rank = [&](const node::PeerProbe& probe) {
    return std::pair(!tried_sources_.contains(probe.url),
                     probe.state->leader == probe.state->member);
  };
  for (const node::PeerProbe& probe : probes) {
    if (!is_sound_peer(probe, note_)) continue;
    const bool knows_this_member =
        std::ranges::count(probe.members, note_.member, &cluster::Member::id) > 0;
    const bool is_recent =
        probe.state->applied >= snapshot_index_ || PLANTED(takes_a_db_older_than_its_log);
    if (knows_this_member && is_recent && (best == nullptr || rank(probe) > rank(*best)))
      best = &probe;
  }
  return best;
}

void DbRepair::request_db_from(const node::PeerProbe& source) {
  if (tried_sources_.contains(source.url)) {
    wait("no database has arrived from " + source.url + "; can it reach this member's peer URL?");
    tried_sources_.clear();
  }
  tried_sources_.insert(source_url_ = source.url);
  intake_.expect();
  request_db(ask_, {source.url}, {note_.member, note_.cluster});
}

Status DbRepair::take_new_db(const Status& received, Containment containment) {
  const Status installed = received ? install(source_url_, containment) : received;
  if (installed) return {};
  if (received && installed.error().code != Errc::kInvalid) return installed;
  wait("the database from " + source_url_ + " was not taken: " + describe(installed.error()));
  return installed.error().code == Errc::kNoSpace ? make_space() : Status();
}

datadir::Cause DbRepair::cause() const {
  const bool is_outdated = note_.pending->fault.finder == node::Finder::kOutdated;
  return is_outdated ? datadir::Cause::kOutdatedDb : datadir::Cause::kDamagedDb;
}

// The damaged dbs of earlier repairs go first, then the present one. Either may hold the last copy
// of some data unless a quorum of the others is sound. An outdated db is not damaged, and stays.
Status DbRepair::make_space() {
  if (!is_quorum_sound_) return {};
  TRY_ASSIGN(const bool has_removed, kept_.remove_damaged_dbs());
  const std::string& db = paths_.db;
  if (has_removed || cause() != datadir::Cause::kDamagedDb || !site_.files.exists(db)) return {};
  TRY_ASSIGN(
      const datadir::Permit permit,
      datadir::judge_replacement(datadir::Cause::kRepairWithoutSpace, Containment::kUnknown));
  site_.logger.warn("removing the damaged database to make space for a new one", {{"path", db}});
  note_.pending->fault.is_fatal = true;
  TRY(datadir::replace_db(site_.files, permit, {.db = db}));
  return save_note();
}

// The member's own log is sure to be of its history, so it comes before a peer's db.
Result<bool> DbRepair::try_own_log() {
  if (is_alone_ || std::exchange(has_tried_log_, true)) return false;
  RepairOptions without_archive = site_.options;
  without_archive.write_db_from_archive = {};
  const RepairSite site{site_.files, site_.start, without_archive, site_.clock, site_.logger};
  if (!rebuild_db(site, note_.pending->fault, wal_mutex_)) return false;
  TRY(install("WAL", Containment::kProven));
  return true;
}

Result<bool> DbRepair::try_own_sources() {
  if (own_sources_error_) return false;
  const auto source = rebuild_db(site_, note_.pending->fault, wal_mutex_);
  if (!source) {
    own_sources_error_ = source.error();
    return false;
  }
  TRY(install(*source, Containment::kProven));
  return true;
}

Status DbRepair::install(std::string_view source, Containment containment) {
  TRY_ASSIGN(const datadir::Permit permit, datadir::judge_replacement(cause(), containment));
  TRY_ASSIGN(const LogIndex index, catch_up_new_db(site_, wal_mutex_));
  choose_kept_set(site_, note_);
  TRY(save_note());
  TRY_ASSIGN(MemberLog log, MemberLog::read(site_.files, site_.start));
  if (PLANTED(new_db_resets_the_vote)) {
    raft::HardState state = log.opened.hard_state;
    state.vote = {};
    TRY(log.opened.wal->save(state, {}));
  }
  // The WAL first records how far the db may be ahead of it (log_and_state.h).
  log.snapshot.db_index = std::max(log.snapshot.db_index, index);
  TRY(log.opened.wal->save_snapshot(log.snapshot));
  const std::int64_t set = note_.pending->since_s;
  TRY(kept_.remove_damaged_dbs(set));
  TRY(datadir::replace_db(site_.files, permit,
                          {.db = paths_.db,
                           .new_db = paths_.new_db(),
                           .kept = kept_.directory_for_db(set),
                           .damage = note_.pending->fault.detail}));
  return finish_repair(site_, note_, note_.member, source);
}

// The note is not written yet: until the removal is proposed, the old id can still be used.
Status DbRepair::replace_member_instead(const std::string& reason) {
  if (!site_.options.may_change_id() || is_alone_) {
    const std::string hint = "; with --join, this member would rejoin with a new ID";
    return give_up(is_alone_ ? reason : reason + hint);
  }
  if (const Status fits = check_space_for_new_member(site_); !fits)
    return give_up(reason + "; " + fits.error().detail);
  site_.logger.warn("repair needs a new member id", {{"reason", reason}});
  note_.pending->kind = RepairKind::kNewMember;
  note_.retire(note_.member);
  intake_.cancel();
  return {};
}

Status DbRepair::give_up(const std::string& reason) {
  const RepairNote::Pending pending = *note_.pending;
  // Beside the db of another history, the member's own db may be sound on a disk that is missing.
  const bool is_foreign =
      own_sources_error_ && own_sources_error_->code == Errc::kClusterIdMismatch;
  if (is_alone_ && pending.fault.is_fatal && site_.options.is_lossy && !is_foreign) {
    note_.pending->kind = RepairKind::kNewMember;
    return {};
  }
  repair_counter(site_.options, pending.kind, "failed").add();
  site_.logger.error("repair has failed", {{"kind", name_of(pending.kind)}, {"error", reason}});
  note_.pending.reset();
  note_.failed_s = unix_seconds(site_.clock);
  if (site_.files.exists(paths_.repair_note())) TRY(save_note());
  if (pending.fault.is_fatal) {
    return fail(Errc::kCorrupt, pending.fault.detail + " (cannot repair it: " + reason +
                                    "; for a last copy, see 'etcdutl check' and --checksums=warn)");
  }
  known_fault_ = pending.fault;
  return {};
}

}  // namespace etcd::policy
