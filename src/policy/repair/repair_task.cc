#include "policy/repair/repair_task.h"

#include <utility>

#include "datadir/kept_files.h"

namespace etcd::policy {

Status check_may_repair(const RepairOptions& options, RepairKind kind) {
  if (!options.is_enabled) return fail(Errc::kUnsupported, "repairs are turned off");
  if (kind == RepairKind::kNewDb || options.may_change_id() || options.is_lossy) return {};
  return fail(Errc::kUnsupported,
              "with --join set to other members, this member would rejoin with a new ID");
}

Status check_repair_count(const RepairNote& note, const datadir::Paths& paths, std::int64_t now_s) {
  if (!note.has_too_many_repairs(now_s)) return {};
  return fail(Errc::kTooManyRequests,
              "this member has repaired itself three times in 24 hours; check its disk, then "
              "remove " +
                  paths.repair_note());
}

Status check_space_for_new_member(const RepairSite& site) {
  if (!site.options.free_bytes) return {};
  return datadir::KeptFiles(site.files, site.start.paths())
      .check_space_for_new_member(site.options.free_bytes);
}

void choose_kept_set(const RepairSite& site, RepairNote& note) {
  if (!datadir::KeptFiles(site.files, site.start.paths()).find(note.pending->since_s))
    note.pending->since_s = unix_seconds(site.clock);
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
  const auto kept = datadir::KeptFiles(site.files, site.start.paths()).find(pending.since_s);
  site.logger.warn("repair has finished", {{"kind", name_of(pending.kind)},
                                           {"reason", pending.fault.detail},
                                           {"source", source},
                                           {"old-member-id", cluster::to_hex(old_id)},
                                           {"local-member-id", cluster::to_hex(member)},
                                           {"kept-files", kept.value_or("")}});
  return {};
}

// A member that continues alone has no majority to differ from.
Result<std::optional<node::Fault>> close_repair(const RepairSite& site,
                                                const node::Recovery& recovery) {
  TRY_ASSIGN(RepairNote note, read_note(site.files, site.start.data_folder));
  if (note.is_damaged) {
    site.logger.warn("the repair note is damaged, and counts as a fence",
                     {{"path", datadir::Paths(site.start.data_folder).repair_note()}});
  }
  const MemberId member = recovery.member_id;
  const auto view = recovery.machine->cluster_view();
  const bool is_alone = view->members.size() == 1 && view->find(member) != nullptr;
  const bool may_fence =
      site.options.is_enabled || (note.is_rolled_back() && !site.start.force_new_cluster);
  if (may_fence && note.fences(member) && !is_alone) return note.pending->fault;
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

}  // namespace etcd::policy
