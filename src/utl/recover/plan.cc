#include "utl/recover/plan.h"

#include <algorithm>

#include "archive/time_stamp.h"
#include "base/go_text.h"
#include "base/url.h"
#include "cli/terminal.h"
#include "policy/quorum/quorum_assessment.h"
#include "restore/founding.h"

namespace etcd::utl {

namespace {

using PlanLines = std::vector<std::string>;

// The copy's pages are 0.9 full. The member refuses writes unless a twentieth of its database's
// size and twice its reserve of 16 MiB stay free (node/disk_space). Its first writes need space,
// too.
std::uint64_t space_for_copy(const RecoveryFacts& facts) {
  constexpr std::uint64_t kSpareBytes = 40'000'000;
  return facts.db_bytes / 5 * 6 + kSpareBytes;
}

Status refuse_recovery(const std::string& reason) {
  return fail(Errc::kInvalid, "refused: " + reason);
}

Status check_quorum_is_lost(const RecoveryFacts& facts) {
  if (!facts.verdict.is_refusal()) return {};
  std::string text = policy::describe_refusal(facts.verdict, facts.survivors.members);
  const auto is_unknown = [](const policy::Survivor& one) {
    return one.answer == policy::Survivor::Answer::kUnknownLog;
  };
  if (!facts.is_running && std::ranges::any_of(facts.survivors.members, is_unknown))
    text += ". With TLS, only a running member can ask for another member's log position";
  return refuse_recovery(cli::printable(text));
}

Status check_later_writes(const LaterWrites& later, const RecoveryFacts& facts) {
  const auto refuse = [&](const std::string& reason) {
    return refuse_recovery("the archive has later writes, but " + reason +
                           ". To discard those writes, add --ignore-archive. To keep them, stop "
                           "the server and restore the archive:" +
                           later.restore_commands);
  };
  if (later.is_growing) return refuse_recovery("the archive is growing, so a quorum is alive");
  if (!later.is_own) return refuse("they may come from a clone");
  if (!facts.containment)
    return refuse("its database could not be rebuilt: " + describe(facts.containment.error()));
  if (datadir::judge_replacement(datadir::Cause::kRecovery, *facts.containment,
                                 datadir::Consent::kGiven))
    return {};
  return refuse("the archive contradicts this member's data up to revision " +
                std::to_string(facts.survivors.revision.value));
}

// The archive may show that another survivor has continued alone before.
Status check_archive_of_survivor(const RecoveryFacts& facts) {
  if (!facts.considers_archive()) return {};
  const std::string& archive = facts.survivors.paths.archive;
  if (archive.empty() && !facts.is_running && facts.has_had_archive) {
    return refuse_recovery(
        "this member has had an archive, which may hold later writes; name the archive with "
        "--archive-to, or add --ignore-archive");
  }
  if (!facts.later) {
    return refuse_recovery(
        "the archive may hold later writes, but " + archive +
        " cannot be read: " + describe(facts.later.error()) +
        "; add --settings-from to use the server's credentials, or set --archive-to and "
        "--key-file. To recover without those writes, add --ignore-archive");
  }
  return *facts.later ? check_later_writes(**facts.later, facts) : Status();
}

// Entries that are not applied count only if they were compared with the archive.
LogIndex index_shared_with_archive(const RecoveryFacts& facts) {
  if (const std::optional<LaterWrites>& later = *facts.later) return later->index;
  const bool is_compared = !facts.ignores_archive && !facts.survivors.paths.archive.empty();
  return is_compared ? facts.survivors.own()->last.index : facts.survivors.applied;
}

void explain_replacement(const RecoveryFacts& facts, PlanLines& lines) {
  if (!*facts.later) return;
  lines.emplace_back("This member will continue with the archive's database.");
  lines.emplace_back(
      "The old database will be kept in member/damaged, where 'etcdutl put-back --from' can read "
      "it.");
  if (*facts.containment == datadir::Containment::kProven) return;
  lines.emplace_back(
      "Warning: because of a compaction or of damage, not all keys could be compared. The old "
      "database may hold writes that the archive lacks.");
}

// A member that has lost its disk may have continued alone before that.
std::string describe_proof(const RecoveryFacts& facts) {
  if (facts.witness) {
    return "Nothing acknowledged is lost unless another member was recovered or restored, or this "
           "disk is an older copy: " +
           facts.witness->text + ".";
  }
  std::vector<std::string> missing;
  for (const policy::Survivor& one : facts.survivors.members) {
    if (one.has_data()) continue;
    missing.push_back(one.member.name.empty() ? cluster::to_hex(one.member.id) : one.member.name);
  }
  return "Nothing acknowledged is lost unless " + base::join(missing, " or ") +
         " has continued alone: every quorum includes a survivor.";
}

bool may_lose_to_witness(const RecoveryFacts& facts) {
  return facts.verdict.is_due_to_witness || (facts.witness && !facts.witness->has_all_writes);
}

std::string reason_for_loss(const RecoveryFacts& facts) {
  if (*facts.later) return "the archive shows that the cluster has continued without this member";
  if (facts.survivors.own()->is_removed) return "the cluster has removed this member";
  if (may_lose_to_witness(facts)) {
    return facts.witness
               ? facts.witness->text
               : "the missing voter may have won the witness's ticket, and continued alone";
  }
  if (facts.verdict.is_due_to_change)
    return "the survivors do not meet every quorum of an earlier or later membership";
  return "the missing members are a quorum by themselves";
}

void explain_verdict(const RecoveryFacts& facts, PlanLines& lines) {
  const std::optional<LaterWrites>& later = *facts.later;
  if (facts.verdict.kind == policy::QuorumVerdict::Kind::kNothingLost && !later &&
      !may_lose_to_witness(facts))
    return lines.push_back(describe_proof(facts));
  if (facts.is_fenced) {
    lines.emplace_back(
        "This member is fenced. Its data becomes the cluster's, and writes that only the other "
        "members have will be lost.");
    return lines.push_back(
        "Before it was fenced, this member may have applied the other members' writes, which "
        "can overwrite or delete its own values. The recovery does not undo those writes; see "
        "docs/emergencies/recover.md#overwritten-values.");
  }
  const Revision kept = later ? later->revision : facts.survivors.revision;
  lines.push_back("Writes after revision " + std::to_string(kept.value) +
                  " may be lost: " + reason_for_loss(facts) + ".");
  // A replica has no note, so it does not know the ticket.
  if (facts.witness ? facts.witness->ticket.state == ticket::Ticket::State::kMissing
                    : facts.verdict.is_due_to_witness)
    lines.emplace_back("Without the ticket, the recovery cannot stop the other member if it runs.");
  if (const policy::WallTime contact = facts.survivors.last_contact; contact.count() > 0) {
    lines.push_back("This member's last contact with a leader was at " +
                    archive::time_text(contact.count()) + ".");
  } else {
    lines.push_back("This member last wrote to its database at " +
                    archive::time_text(facts.db_changed.count()) +
                    ". Its last contact with a leader is unknown, and may be much earlier.");
  }
}

void explain_copy(const RecoveryFacts& facts, PlanLines& lines) {
  if (facts.keeps_copy()) {
    lines.emplace_back(
        "A copy of this member's data, with its earlier revisions, will be kept in member/damaged, "
        "where 'etcdutl put-back --from' can read it.");
  } else if (!*facts.later) {
    lines.emplace_back("The values of the earlier revisions will be deleted from this member.");
    if (facts.wants_copy) return;
    lines.push_back("To keep a copy of them, the disk needs " +
                    base::human_bytes(space_for_copy(facts)) + " of free space.");
  }
}

void explain_removals(const policy::Survivors& survivors, PlanLines& lines) {
  std::vector<std::string> others;
  for (const policy::Survivor& one : survivors.members) {
    if (one.member.id != survivors.self) others.push_back(policy::name_and_id(one.member));
  }
  lines.push_back("These members will be removed: " + base::join(others, ", ") + ".");
  lines.emplace_back(
      "Make sure that the missing members are really down. If they are still running behind a "
      "network partition, they may form a second cluster.");
  if (!survivors.own()->member.is_learner) return;
  lines.emplace_back(
      "Voters that still run will exit as soon as they reach this member, so this is not a way to "
      "practise. Practise on a restored snapshot with other URLs.");
}

}  // namespace

bool RecoveryFacts::keeps_copy() const {
  return needs_copy() || (!*later && !wants_copy && free_bytes >= space_for_copy(*this));
}

bool RecoveryFacts::needs_copy() const {
  return !*later && wants_copy.value_or(is_fenced || survivors.own()->differs());
}

Status refuse_without_copy(const std::string& reason) {
  return refuse_recovery(
      "cannot keep a copy of this member's data: " + cli::printable(reason) +
      ". The recovery deletes the earlier revisions, which may hold the only copy of some values. "
      "To recover anyway, copy the data directory to another disk, and set --keep-copy=false");
}

Status check_space_for_copy(const RecoveryFacts& facts) {
  const std::uint64_t needed = space_for_copy(facts);
  if (!facts.keeps_copy() || facts.free_bytes >= needed) return {};
  return refuse_without_copy("the copy needs " + base::human_bytes(needed) +
                             " of free space, but the disk has " +
                             base::human_bytes(facts.free_bytes));
}

Status check_may_recover(const RecoveryFacts& facts) {
  TRY(check_quorum_is_lost(facts));
  const std::optional<policy::RecoveryOrder>& earlier = facts.earlier_order;
  if (facts.is_running && earlier && earlier->step != policy::RecoveryOrder::Step::kGiven &&
      !earlier->has_expired(facts.now))
    return refuse_recovery("the server is carrying out an earlier request");
  return check_archive_of_survivor(facts);
}

Result<RecoveryPlan> plan_recovery(const RecoveryFacts& facts) {
  TRY(check_may_recover(facts));
  TRY(check_space_for_copy(facts));
  RecoveryPlan plan{.order = policy::order_for(facts.survivors, facts.verdict, facts.now),
                    .lines = {}};
  policy::RecoveryOrder& order = plan.order;
  order.uses_archived_db = facts.later->has_value();
  // Clients may have seen the revisions of an archive whose writes are given up.
  order.highest_revision =
      std::max({facts.highest_archived_revision, facts.highest_kept_revision,
                restore::bumped(facts.survivors.revision, facts.revision_bump)});
  if (!facts.is_fenced) order.archive_writers = facts.archive_writers;
  order.archived_index = index_shared_with_archive(facts);
  explain_replacement(facts, plan.lines);
  explain_verdict(facts, plan.lines);
  plan.lines.emplace_back(
      "The recovery will raise the revision and mark all earlier revisions as compacted, so that "
      "clients reload their caches.");
  explain_copy(facts, plan.lines);
  explain_removals(facts.survivors, plan.lines);
  for (std::string& line : plan.lines) line = cli::printable(line);
  return plan;
}

}  // namespace etcd::utl
