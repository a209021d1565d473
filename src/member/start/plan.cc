#include "member/start/plan.h"

#include <algorithm>
#include <utility>

#include "member/start/archive_guard.h"
#include "member/start/first_join.h"
#include "member/start/join_plan.h"
#include "policy/repair/repair_task.h"

namespace etcd::member {

namespace {

using node::Fault;
using policy::RepairKind;
using policy::RepairNote;

constexpr std::chrono::seconds kDamageNoteLifetime{60};

// An operator or Go's etcd may have changed the files since the note was written. So an old note of
// a damaged db is void; if the damage is still there, it is found again.
bool is_still_pending(const Disk& disk) {
  const RepairNote& note = disk.note;
  const MemberId id = disk.contents.ids.member;
  if (!note.pending) return false;
  if (note.has_consent() && note.pending->is_id_unknown) return true;
  if (note.pending->kind == RepairKind::kNewMember) return id == MemberId(0) || note.is_retired(id);
  return id == note.member && !note.has_fence() &&
         note.pending->since_s >= disk.now_s - kDamageNoteLifetime.count();
}

RepairNote note_for(const Fault& fault, const Disk& disk) {
  RepairNote note = disk.note;
  note.take_ids(disk.contents.ids);
  const bool is_of_log = fault.kind == Fault::Kind::kDamagedLog;
  note.begin(is_of_log ? RepairKind::kNewMember : RepairKind::kNewDb, fault, disk.now_s);
  note.pending->is_id_unknown = disk.contents.ids.member == MemberId(0);
  return note;
}

std::string cancel_command(const Intent& intent) {
  return "'etcdutl rejoin " + intent.node.start.data_folder + " --cancel'";
}

std::optional<Step> resume_repair(const Intent& intent, const Disk& disk) {
  if (!is_still_pending(disk)) return std::nullopt;
  const node::StartOptions& start = intent.node.start;
  const bool lacks_ids = disk.note.has_consent() && disk.note.pending->is_id_unknown;
  const RepairNote note = lacks_ids ? note_for(disk.note.pending->fault, disk) : disk.note;
  // A person's consent holds with --repair=never, too.
  if (note.has_consent() && !start.force_new_cluster) return step::BeginRepair{note};
  const Status allowed = policy::check_may_repair(intent.repair, note.pending->kind);
  if (allowed) return step::BeginRepair{note};
  if (note.pending->kind != RepairKind::kNewMember) return std::nullopt;
  const std::string remedy = note.has_consent() ? "run " + cancel_command(intent)
                                                : "remove " + start.paths().repair_note();
  return refuse("this member has given up its id (" + note.pending->fault.detail + "); " +
                    allowed.error().detail + ". To rescue a last copy, " + remedy,
                Errc::kCorrupt);
}

std::optional<Fault> fault_of(const Intent& intent, const Disk& disk) {
  const policy::RepairOptions& options = intent.repair;
  const datadir::Contents& contents = disk.contents;
  const bool can_replace_wal = !options.join.empty() || options.is_lossy;
  const bool has_lost_wal = !contents.has_wal && (contents.has_data || contents.has_note);
  if (disk.fault || !has_lost_wal || !can_replace_wal) return disk.fault;
  return Fault{Fault::Kind::kDamagedLog, node::Finder::kStart,
               "there is no WAL in " + intent.node.start.paths().wal, true};
}

Step begin_repair(const Intent& intent, const Disk& disk, const Fault& fault) {
  const policy::RepairOptions& options = intent.repair;
  if (!options.is_enabled) return refuse(fault.detail, Errc::kCorrupt);
  if (disk.note.fences(disk.contents.ids.member) && disk.contents.has_data) {
    return refuse(fault.detail + "; it is not repaired, since " + disk.note.pending->fault.detail +
                      "; " + std::string(node::kChoices),
                  Errc::kCorrupt);
  }
  RepairNote note = note_for(fault, disk);
  Status allowed = policy::check_repair_count(note, intent.node.start.paths(), disk.now_s);
  if (allowed) allowed = policy::check_may_repair(options, note.pending->kind);
  if (allowed) return step::BeginRepair{std::move(note)};
  return refuse(fault.detail + "; " + allowed.error().detail, allowed.error().code);
}

JoinFacts join_facts(const Intent& intent, const RepairNote& note, const Peers& peers) {
  const node::StartOptions& start = intent.node.start;
  const policy::RepairOptions& options = intent.repair;
  JoinFacts facts{.peer_urls = options.peer_urls,
                  .process = options.process,
                  .note = note,
                  .token = start.initial_cluster_token,
                  .max_learners = start.machine.max_learners,
                  .may_replace = options.is_enabled || note.has_consent(),
                  .peers_in_files = peers.urls_in_files,
                  .restores = intent.restores,
                  .waited = peers.waited,
                  .has_reached_itself = peers.has_reached_itself};
  if (!intent.may_bootstrap || intent.is_self_restart) return facts;
  auto founding = cluster::bootstrap(peers.first_members.value_or(start.initial_cluster),
                                     start.initial_cluster_token, start.name);
  if (founding) facts.founding = std::move(*founding);
  return facts;
}

// Only the archive can help a member that knows of no other.
Step plan_lone_repair(const Intent& intent, const RepairNote& note) {
  const std::string& fault = note.pending->fault.detail;
  if (note.has_consent()) {
    return refuse(fault + ", but it knows of no other member; set --join, or run " +
                  cancel_command(intent) + " to keep the data");
  }
  if (!intent.repair.is_lossy)
    return refuse(fault + " (cannot repair it: there is no other member)", Errc::kCorrupt);
  if (!intent.restores || intent.restores_newest) return step::RestoreNewest{};
  return refuse(fault +
                "; --repair=lossy would restore a different state than --restore-from asks for. "
                "Remove --restore-from, or move " +
                intent.node.start.paths().member + " and the WAL away");
}

Step continue_repair(const Intent& intent, const Disk& disk, const Peers& peers) {
  const RepairNote& note = disk.repair->note;
  const Fault& fault = note.pending->fault;
  const bool was_removed = fault.finder == node::Finder::kRemoved;
  if (was_removed && disk.has_order) return step::ContinueAlone{};
  if (note.pending->kind == RepairKind::kNewDb) return step::FetchDb{};
  if (!disk.repair->permit_for_new_id()) {
    return refuse(fault.detail + " (not repairing it, since " + disk.repair->objection +
                      "); put the WAL back, or " + std::string(node::kChoices),
                  Errc::kCorrupt);
  }
  if (peers.is_alone) return plan_lone_repair(intent, note);
  if (intent.repair.join.empty() && !note.has_consent())
    return refuse(fault.detail, Errc::kCorrupt);
  if (!peers.probes) return step::Ask{node::ProbeDepth::kQuorum};
  const auto list = std::ranges::find_if(*peers.probes, [&](const node::PeerProbe& probe) {
    return probe.is_current && (note.cluster == ClusterId(0) || probe.cluster == note.cluster);
  });
  if (disk.repair->has_unproven_db && list != peers.probes->end())
    return step::CompareHistories{&*list};
  JoinFacts facts = join_facts(intent, note, peers);
  facts.has_space = disk.has_space;
  Step next = plan_join(facts, *peers.probes);
  if (auto* const refusal = std::get_if<step::Refuse>(&next)) {
    refusal->error.detail.insert(0, fault.detail + "; ");
    refusal->keeps_id = was_removed && disk.contents.has_wal;
  }
  return next;
}

// Returns step::Bootstrap if no cluster exists.
Step look_for_cluster(const Intent& intent, const Peers& peers) {
  if (intent.repair.join.empty() || peers.is_alone) return step::Bootstrap{};
  if (!peers.probes) return step::Ask{node::ProbeDepth::kQuorum};
  const bool may_discover = intent.discovers && intent.may_bootstrap && !intent.is_self_restart;
  if (may_discover && !peers.first_members && first_list(*peers.probes) == nullptr)
    return step::FindMembers{};
  return plan_join(join_facts(intent, RepairNote(), peers), *peers.probes);
}

Step plan_first_start(const Intent& intent, const Disk& disk, const Peers& peers) {
  if (intent.node.start.force_new_cluster && !intent.source_of_data.empty()) {
    return refuse(intent.source_of_data +
                  " and --force-new-cluster contradict each other on a member without data; "
                  "remove --force-new-cluster");
  }
  if (Step next = look_for_cluster(intent, peers); !std::holds_alternative<step::Bootstrap>(next))
    return next;
  if (intent.is_self_restart) {
    return refuse(
        "the member's WAL has vanished while it ran, and a self-restart never bootstraps or "
        "restores a cluster; check that its disk is mounted");
  }
  if (disk.contents.has_state_without_wal)
    return step::Refuse{node::missing_wal_error(intent.node.start.paths(), disk.contents)};
  if (intent.restores) return guard_restore(intent, peers).value_or(step::RestoreAsRequested{});
  const bool is_archive_empty = peers.archive && peers.archive->is_empty;
  if (intent.repair.is_lossy && peers.is_alone && !is_archive_empty)
    return guard_restore(intent, peers).value_or(step::RestoreNewest{});
  if (!peers.first_members) return step::FindMembers{};
  Step next = plan_by_initial_cluster(intent, peers);
  if (!std::holds_alternative<step::Bootstrap>(next)) return next;
  return guard_bootstrap(intent, peers).value_or(next);
}

Step plan_unfinished_restore(const Intent& intent, datadir::UnfinishedRestore restore) {
  const datadir::Paths paths = intent.node.start.paths();
  if (restore == datadir::UnfinishedRestore::kBroken)
    return step::Refuse{datadir::broken_restore_error(paths)};
  if (restore == datadir::UnfinishedRestore::kResumable || !intent.restores ||
      intent.restores_newest)
    return step::FinishRestore{};
  return refuse(
      "an interrupted repair is restoring a different state than --restore-from asks for. Remove "
      "--restore-from, or move the contents of " +
      paths.data + " and the WAL away");
}

}  // namespace

Step plan_start(const Intent& intent, const Disk& disk, const Peers& peers) {
  const datadir::Contents& contents = disk.contents;
  if (disk.is_db_locked) {
    return step::Wait{"another process has locked " + intent.node.start.paths().db,
                      "wait for that process, or stop it; 'lslocks' names it"};
  }
  if (contents.restore != datadir::UnfinishedRestore::kNone)
    return plan_unfinished_restore(intent, contents.restore);
  if (intent.restores && contents.has_only_wal) {
    return refuse("--restore-from needs an empty member, but " + intent.node.start.paths().wal +
                  " still has a WAL; move the WAL away, or remove --restore-from");
  }
  if (disk.repair) return continue_repair(intent, disk, peers);
  if (auto next = resume_repair(intent, disk)) return std::move(*next);
  if (const auto fault = fault_of(intent, disk)) return begin_repair(intent, disk, *fault);
  if (contents.has_wal) return step::Open{};
  return plan_first_start(intent, disk, peers);
}

}  // namespace etcd::member
