// The steps of a Starter whose member repairs itself, or changes the membership to join.
#include <algorithm>
#include <utility>

#include "base/new_folders.h"
#include "base/plant.h"
#include "datadir/kept_files.h"
#include "member/start/starter.h"
#include "node/containment.h"
#include "raft/codec.h"
#include "raft/message_codec.h"

namespace etcd::member {

namespace {

// One lost answer must not pass for a history that cannot be compared.
constexpr int kMaxComparisons = 3;
constexpr const char* kAskTheLeader = "run 'etcdctl doctor', and read the log of the leader";

}  // namespace

// The standby begins anew, since its peer port has to know the member's ids.
Status Starter::take(const step::BeginRepair& step) {
  end_standby();
  end_repair();
  disk_.repair = Repair{step.note};
  disk_.fault.reset();
  had_wal_ = disk_.contents.has_wal;
  const policy::RepairNote::Pending pending = *step.note.pending;
  logger_.warn("repair is starting", {{"kind", name_of(pending.kind)},
                                      {"finder", name_of(pending.fault.finder)},
                                      {"reason", pending.fault.detail}});
  if (pending.kind == policy::RepairKind::kNewDb)
    db_repair_.emplace(site_, disk_.repair->note, intake_, ask_,
                       [this](const std::string& reason) { log_wait({reason}); });
  TRY(stand_by());
  // read_files() would remove the db that the running member has made ready.
  if (db_repair_) TRY(db_repair_->take_prepared_db());
  follow_db_repair();
  return disk_.repair ? read_files() : Status();
}

Status Starter::read_files() {
  policy::RepairNote& note = disk_.repair->note;
  if (needs_db()) TRY(base::make_durable_folder(files_, paths_.snap));
  // This fails if another process has the db open.
  if (files_.exists(paths_.snap)) TRY(node::remove_unfinished_files(files_, paths_.snap, logger_));
  const auto log = policy::MemberLog::read(files_, intent_.node.start);
  if (!log && log.error().code != Errc::kCorrupt) return fail(log.error());
  if (log && needs_db()) db_repair_->use_log(*log);
  if (log && log->is_learner(note.member)) note.promotes = false;
  // A member that was forced to continue alone has removed the peers that it is to join.
  if (log && note.has_consent()) {
    const std::vector<std::string> former = log->announced_urls();
    note.pending->peers.insert(note.pending->peers.end(), former.begin(), former.end());
  }
  find_peers(policy::other_members(files_, paths_, note.member, log ? &*log : nullptr));
  if (!needs_db()) examine_db();
  return {};
}

// The db may be sound though the WAL is not. A removal has been examined before the restart.
void Starter::examine_db() {
  Repair& repair = *disk_.repair;
  if (repair.note.has_consent() || repair.note.pending->fault.finder == node::Finder::kRemoved ||
      peers_.is_alone || PLANTED(a_short_log_counts_as_damaged))
    return;
  auto own = node::SoundDb::open(files_, paths_.db, intent_.node.start.db);
  if (!own || !own->has_keys()) return;
  if (own->is_just_restored()) {
    repair.containment = node::Containment::kRefuted;
    repair.objection = "the database has just been restored";
  }
  if (const auto hash = own->hash()) own_hash_ = *hash;
  repair.has_unproven_db = own_hash_.has_value();
}

bool Starter::needs_db() const {
  return db_repair_ && disk_.repair->note.pending &&
         disk_.repair->note.pending->kind == policy::RepairKind::kNewDb;
}

Status Starter::take(const step::FetchDb& /*step*/) {
  if (!intake_.is_busy()) {
    TRY(db_repair_->take_received_db());
    if (needs_db() && !peers_.probes) return take(step::Ask{node::ProbeDepth::kQuorum});
    if (needs_db()) TRY(db_repair_->step({*peers_.probes, peers_.is_alone, peers_.waited}));
  }
  if (needs_db()) pause();
  follow_db_repair();
  return {};
}

void Starter::follow_db_repair() {
  if (disk_.repair->note.pending) return;
  known_fault_ = db_repair_->known_fault();
  end_repair();
}

void Starter::end_repair() {
  intake_.cancel();
  db_repair_.reset();
  disk_.repair.reset();
  own_hash_.reset();
  comparisons_ = 0;
  waits_since_.reset();
  peers_.probes.reset();
  find_peers(std::nullopt);
}

Status Starter::save_note() {
  policy::RepairNote& note = disk_.repair->note;
  if (note.pending) note.pending->peers.assign(urls_.begin(), urls_.end());
  return policy::write_note(files_, paths_.data, note);
}

// The log is sound and no removal has been proposed, so the member may keep its id.
Status Starter::withdraw() {
  policy::RepairNote& note = disk_.repair->note;
  std::erase(note.retired, note.member);
  note.pending.reset();
  TRY(save_note());
  end_repair();
  return {};
}

Status Starter::take(const step::ContinueAlone& /*step*/) {
  return withdraw();
}

Status Starter::take(const step::RestoreNewest& /*step*/) {
  is_restoring_ = true;
  publish_state();
  TRY(stand_by());
  const Status restored = host_.restore_newest(*lock_);
  is_restoring_ = false;
  if (!lock_->is_current()) return {};  // A disk was mounted meanwhile.
  if (!restored && disk_.repair) {
    return fail(Errc::kCorrupt, disk_.repair->note.pending->fault.detail +
                                    " (cannot repair it: " + describe(restored.error()) + ")");
  }
  if (!restored && restored.error().code != Errc::kNotExist) return restored;
  if (!restored) {
    peers_.archive = ArchiveFacts{.is_empty = true};
    return {};
  }
  policy::repair_counter(intent_.repair, policy::RepairKind::kNewMember, "restored").add();
  policy::RepairNote fresh;
  fresh.repaired_s = disk_.note.repaired_s;
  fresh.begin(policy::RepairKind::kNewMember, {}, 0);
  fresh.finish(policy::unix_seconds(clock_));
  end_repair();
  return policy::write_note(files_, paths_.data, fresh);
}

Status Starter::take(const step::CompareHistories& step) {
  expects_answer_ = true;
  const auto done = [this, url = step.list->url](node::Containment found) {
    expects_answer_ = false;
    pause();
    if (found == node::Containment::kUnknown && ++comparisons_ < kMaxComparisons) return;
    disk_.repair->has_unproven_db = false;
    disk_.repair->containment = found;
    if (found == node::Containment::kRefuted)
      disk_.repair->objection = "the history of " + url + " lacks writes that the database has";
  };
  node::ask_containment(ask_, step.list->url, *own_hash_, jobs_.then(done));
  return {};
}

// The removal may commit at any time after it is proposed, so the id is retired first.
Status Starter::take(const step::Remove& step) {
  if (!disk_.repair) {
    disk_.repair = Repair{};
    disk_.repair->note.member = step.id;
    disk_.repair->note.begin(
        policy::RepairKind::kNewMember,
        {node::Fault::Kind::kDamagedLog, node::Finder::kEmpty, "the data directory is empty"},
        disk_.now_s);
    had_wal_ = false;
  }
  policy::RepairNote& note = disk_.repair->note;
  note.cluster = step.via->cluster;
  note.retire(step.id);
  const auto removed = std::ranges::find(step.via->members, step.id, &cluster::Member::id);
  if (step.id == note.member && removed->is_learner) note.promotes = false;
  note.pending->is_id_unknown = false;
  TRY(save_note());
  if (PLANTED(drops_its_files_before_the_removal)) TRY(set_files_aside());
  propose({.type = raft::ConfChangeType::kRemoveNode, .node_id = step.id, .context = {}},
          *step.via);
  log_wait({"the removal of member " + cluster::to_hex(step.id), kAskTheLeader});
  pause();
  return {};
}

// The new id need not be stored: after a crash it is found in the list, and has never been used.
Status Starter::take(const step::AddLearner& step) {
  if (disk_.repair) {
    disk_.repair->note.pending->is_id_unknown = false;
    TRY(save_note());
  }
  candidate_id_ = MemberId(rng_.next() | 1);
  const cluster::Member learner{
      .id = candidate_id_, .peer_urls = intent_.repair.peer_urls, .is_learner = true};
  propose({.type = raft::ConfChangeType::kAddLearnerNode,
           .node_id = learner.id,
           .context = base::SharedBytes(cluster::member_json(learner))},
          *step.via);
  log_wait({"the addition of this member as a learner", kAskTheLeader});
  pause();
  return {};
}

Status Starter::set_files_aside() {
  TRY_ASSIGN(const datadir::Permit permit, disk_.repair->permit_for_new_id());
  policy::RepairNote& note = disk_.repair->note;
  policy::choose_kept_set(site_, note);
  TRY(save_note());
  return datadir::KeptFiles(files_, paths_).set_aside(permit, note.pending->since_s);
}

// It is an ordinary forwarded proposal, which any member passes on to its leader. The next round
// shows its outcome.
void Starter::propose(const raft::ConfChange& change, const node::PeerProbe& via) {
  if (candidate_id_ == MemberId(0)) candidate_id_ = MemberId(rng_.next() | 1);
  std::string data;
  raft::encode(change, data);
  const raft::Proposal proposal{
      {{.type = raft::EntryType::kConfChange, .data = base::SharedBytes(std::move(data))}}};
  base::Rope body;
  raft::encode({.from = candidate_id_, .to = via.self()->id, .term = {}, .body = proposal}, body);
  ask_({.urls = {via.url},
        .method = "POST",
        .target = "/raft",
        .body = body.flatten(),
        .cluster = via.cluster,
        .sender = candidate_id_},
       [](const Result<node::PeerResponse>&) {});
}

}  // namespace etcd::member
