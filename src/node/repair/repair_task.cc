#include "node/repair/repair_task.h"

#include <utility>

#include "node/repair/member_folder.h"

namespace etcd::node {

namespace {

constexpr std::chrono::seconds kDamageNoteLifetime{60};

// An operator or Go's etcd may have changed the files since the note was written. So an old note of
// a damaged db is void; if the damage is still there, it is found again.
bool is_still_pending(const RepairNote& note, const wal::Metadata& ids, std::int64_t now_s) {
  if (!note.pending) return false;
  if (note.has_consent() && note.pending->is_id_unknown) return true;
  if (note.pending->kind == RepairKind::kNewMember)
    return ids.member == MemberId(0) || note.is_retired(ids.member);
  return ids.member == note.member && !note.has_fence() &&
         note.pending->since_s >= now_s - kDamageNoteLifetime.count();
}

// A lost WAL does not lift a fence: the db may still be the last copy.
bool is_fenced(const RepairSite& site, const RepairNote& note, MemberId member) {
  return site.options.is_enabled && note.has_fence() &&
         (member == note.member || member == MemberId(0));
}

RepairNote with_pending(RepairNote note, const wal::Metadata& ids, const Fault& fault,
                        std::int64_t now_s) {
  note.take_ids(ids);
  const bool is_of_log = fault.kind == Fault::Kind::kDamagedLog;
  note.begin(is_of_log ? RepairKind::kNewMember : RepairKind::kNewDb, fault, now_s);
  note.pending->is_id_unknown = ids.member == MemberId(0);
  return note;
}

}  // namespace

Status check_may_repair(const RepairSite& site, const RepairNote& note, RepairKind kind) {
  const RepairOptions& options = site.options;
  if (!options.is_enabled) return fail(Errc::kUnsupported, "repairs are turned off");
  if (note.has_too_many_repairs(unix_seconds(site.clock))) {
    return fail(Errc::kTooManyRequests,
                "this member has repaired itself three times in 24 hours; check its disk, then "
                "remove " +
                    note_path(site.start.data_folder));
  }
  if (kind == RepairKind::kNewDb || options.may_change_id() || options.restore_from_archive)
    return {};
  return fail(Errc::kUnsupported,
              "with --join and other members, this one would return under a new id");
}

Result<std::optional<RepairNote>> choose_repair(const RepairSite& site,
                                                const std::optional<Fault>& found) {
  using Task = std::optional<RepairNote>;
  const MemberFolder folder(site.files, site.start);
  const bool has_note = site.files.exists(note_path(site.start.data_folder));
  const bool may_join = !site.options.join.empty() || site.options.restore_from_archive;
  if (!found && !has_note && (folder.has_log() || !may_join)) return Task();
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  const wal::Metadata ids = folder.ids();
  if (is_still_pending(note, ids, unix_seconds(site.clock))) {
    if (note.has_consent() && note.pending->is_id_unknown) {
      const Fault consent = note.pending->fault;
      note = with_pending(std::move(note), ids, consent, unix_seconds(site.clock));
    }
    // A person's consent holds with --repair=never, too.
    if (note.has_consent() && !site.start.force_new_cluster) return Task(std::move(note));
    const Status allowed = check_may_repair(site, RepairNote(), note.pending->kind);
    if (allowed) return Task(std::move(note));
    if (note.pending->kind == RepairKind::kNewMember) {
      return fail(Errc::kCorrupt, "this member has given up its id (" + note.pending->fault.detail +
                                      "); " + allowed.error().detail +
                                      ". To rescue a last copy, remove " +
                                      note_path(site.start.data_folder));
    }
  }
  std::optional<Fault> fault = found;
  if (!fault && !folder.has_log() && may_join) {
    if (!has_note && !folder.has_data()) return Task(std::move(note));
    fault = {Fault::Kind::kDamagedLog, "start", "there is no WAL in " + folder.wal(), true};
  }
  if (!fault) return Task();
  if (is_fenced(site, note, ids.member) && folder.has_data()) {
    return fail(Errc::kCorrupt, fault->detail + "; it is not repaired, since " +
                                    note.pending->fault.detail + "; " + std::string(kChoices));
  }
  note = with_pending(std::move(note), ids, *fault, unix_seconds(site.clock));
  const Status allowed = check_may_repair(site, note, note.pending->kind);
  if (allowed) return Task(std::move(note));
  if (allowed.error().code == Errc::kTooManyRequests)
    site.logger.error("too many repairs", {base::LogField(allowed.error())});
  if (!site.options.is_enabled) return fail(Errc::kCorrupt, fault->detail);
  return fail(Errc::kCorrupt, fault->detail + "; " + allowed.error().detail);
}

base::Counter repair_counter(const RepairOptions& options, RepairKind kind,
                             std::string_view outcome) {
  if (options.metrics == nullptr) return {};
  return options.metrics->counter(
      "etcdpp_repairs_total", "The number of repairs at the start of this process.",
      {{"kind", std::string(name_of(kind))}, {"outcome", std::string(outcome)}});
}

Status finish_repair(const RepairSite& site, RepairNote& note, MemberId member,
                     std::string_view source) {
  const RepairNote::Pending pending = *note.pending;
  const MemberId old_id = std::exchange(note.member, member);
  note.finish(unix_seconds(site.clock));
  TRY(write_note(site.files, site.start.data_folder, note));
  repair_counter(site.options, pending.kind, "finished").add();
  const std::string kept = MemberFolder(site.files, site.start).kept_path(pending.since_s);
  site.logger.warn("repair has finished", {{"kind", name_of(pending.kind)},
                                           {"reason", pending.fault.detail},
                                           {"source", source},
                                           {"old-member-id", cluster::to_hex(old_id)},
                                           {"local-member-id", cluster::to_hex(member)},
                                           {"kept-files", site.files.exists(kept) ? kept : ""}});
  return {};
}

// A member that continues alone has no majority to differ from.
Result<std::optional<Fault>> close_repair(const RepairSite& site, const Recovery& recovery) {
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  const MemberId member = recovery.member_id;
  const auto view = recovery.machine->cluster_view();
  const bool is_alone = view->members.size() == 1 && view->find(member) != nullptr;
  if (is_fenced(site, note, member) && !is_alone) return note.pending->fault;
  if (note.has_consent() && note.pending->is_id_unknown)
    return fail(Errc::kInvalid, note.pending->fault.detail + " during this start; start it again");
  if (note.pending && note.pending->kind == RepairKind::kNewMember) {
    TRY(finish_repair(site, note, member, "leader"));
  } else if (std::exchange(note.pending, std::nullopt)) {
    TRY(write_note(site.files, site.start.data_folder, note));
  }
  return site.options.known_fault;
}

void restart_for_repair(const RepairSite& site, const RepairNote::Pending& pending) {
  if (!site.options.restart) return;
  site.logger.warn("restarting for a repair",
                   {{"kind", name_of(pending.kind)}, {"reason", pending.fault.detail}});
  site.options.restart();
}

}  // namespace etcd::node
