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
  if (note.pending->kind == RepairKind::kNewMember)
    return ids.member == MemberId(0) || note.is_retired(ids.member);
  const bool is_recent = note.pending->since_s >= now_s - kDamageNoteLifetime.count();
  return ids.member == note.member &&
         (is_recent || note.pending->fault.kind == Fault::Kind::kDifferentState);
}

// Keeps the ids of an earlier repair if the log cannot say its own.
RepairNote with_pending(RepairNote note, const wal::Metadata& ids, const Fault& fault,
                        std::int64_t now_s) {
  if (ids.member != MemberId(0)) {
    note.cluster = ids.cluster;
    note.member = ids.member;
  }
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

Status close_repair(const RepairSite& site, MemberId member) {
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  if (!note.pending || site.options.known_fault) return {};
  if (note.pending->kind == RepairKind::kNewMember)
    return finish_repair(site, note, member, "leader");
  note.pending.reset();
  return write_note(site.files, site.start.data_folder, note);
}

}  // namespace etcd::node
