#include "sim/plants.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include <sys/wait.h>
#include <unistd.h>

#include "base/plant.h"

namespace etcd::sim {

namespace {

// What a child says: "seed <number>\n" before each, and at last what is wrong.
std::string output_of(const std::function<void(int)>& child) {
  int ends[2];
  if (::pipe(ends) != 0) std::abort();
  std::fflush(nullptr);
  const pid_t process = ::fork();
  if (process == 0) {
    ::close(ends[0]);
    ::dup2(ends[1], STDERR_FILENO);  // a broken invariant speaks there
    child(ends[1]);
    ::_exit(0);
  }
  ::close(ends[1]);
  std::string output;
  char buffer[4096];
  for (ssize_t got = ::read(ends[0], buffer, sizeof buffer); got > 0; got = ::read(ends[0], buffer, sizeof buffer)) {
    output.append(buffer, static_cast<std::size_t>(got));
  }
  ::close(ends[0]);
  int status = 0;
  ::waitpid(process, &status, 0);
  // Such a process has no last words.
  if (WIFSIGNALED(status) && output.ends_with('\n')) {
    output += "ended by signal " + std::to_string(WTERMSIG(status)) + "\n";
  }
  return output;
}

void say(int out, const std::string& text) { (void)!::write(out, text.data(), text.size()); }

// Returns kNone if random worlds show the bug often enough.
Scene scene_that_shows(std::string_view name) {
  if (name.starts_with("witness_")) return Scene::kPair;
  if (name == "ends_the_alarm_of_another_member") return Scene::kOneDbStaysFull;
  if (name.starts_with("recovery_") || name == "obeys_an_old_order") return Scene::kAloneByForce;
  if (name == "founds_after_a_timeout" || name == "removes_below_three") return Scene::kStatefulSet;
  for (const std::string_view of_repairs :
       {"asks_before_it_announces", "drops_its_files_before_the_removal", "new_db_resets_the_vote",
        "promotes_a_foreign_learner", "rejoins_under_its_old_id", "repair_founds_a_cluster",
        "repairs_for_ever", "takes_a_db_older_than_its_log"}) {
    if (name == of_repairs) return Scene::kRottingDisks;
  }
  for (const std::string_view of_histories :
       {"a_majority_replaces_sound_data", "a_short_log_counts_as_damaged",
        "any_snapshot_replaces_the_db", "obeys_a_removal_on_hearsay"}) {
    if (name == of_histories) return Scene::kSecondHistory;
  }
  if (name == "heartbeats_count_as_progress" || name == "priority_outranks_health" ||
      name == "steps_down_without_a_successor") {
    return Scene::kBadLinks;
  }
  if (name == "a_learner_confirms_a_read" || name == "asker_confirms_before_a_commit" ||
      name == "reuses_read_contexts_after_a_restart" || name == "two_members_confirm_a_read") {
    return Scene::kStaleReads;
  }
  if (name.starts_with("repeats_") || name.find("_proposal") != std::string_view::npos ||
      name == "sends_away_what_has_left") {
    return Scene::kLostProposals;
  }
  if (name == "pauses_count_against_others") return Scene::kSuspendedHost;
  if (name == "rewrites_a_damaged_page" || name == "moves_a_page_unchecked" ||
      name == "sends_a_snapshot_unchecked" || name == "scrubs_the_cache") {
    return Scene::kRottingDb;
  }
  if (name == "installs_a_db_before_it_reads_it") return Scene::kDamagedSnapshot;
  if (name == "keeps_an_index_file_that_does_not_fit" || name == "trusts_the_db_under_its_index") {
    return Scene::kDamageUnderIndexFile;
  }
  if (name == "judges_without_a_majority" || name == "fenced_member_sends_a_snapshot" ||
      name == "serves_a_record_unchecked") {
    return Scene::kOneMemberDiffers;
  }
  return name == "cuts_under_a_snapshot" ? Scene::kShrinkUnderSnapshots : Scene::kNone;
}

}  // namespace

std::vector<std::string_view> planted_bugs() {
  return {"a_db_ahead_of_its_log_is_refused",
          "a_db_ahead_of_its_snapshot_is_refused",
          "a_learner_confirms_a_read",
          "a_majority_replaces_sound_data",
          "a_short_log_counts_as_damaged",
          "a_snapshot_takes_the_state_back",
          "acknowledges_before_fsync",
          "acknowledges_entries_before_they_are_durable",
          "any_snapshot_replaces_the_db",
          "appends_a_proposal_of_another_term",
          "archive_continues_any_chain",
          "archive_counts_unfinished_bases",
          "archive_cut_delta_loses_leases",
          "archive_delta_after_the_cut",
          "archive_expires_by_its_own_retention",
          "archive_ignores_the_key_holder",
          "archive_not_whole_after_a_hand_over",
          "archive_removes_before_it_merges",
          "asker_confirms_before_a_commit",
          "asks_again_with_the_same_context",
          "asks_before_it_announces",
          "awaited_progress_ahead_of_events",
          "calls_the_unknown_refused",
          "changes_members_before_the_sync",
          "changes_passed_over_stay_unheard",
          "commits_older_terms_by_counting",
          "compaction_drops_its_tombstone",
          "compacts_before_its_index_file",
          "compares_different_indexes",
          "counts_its_unsynced_entries",
          "cuts_for_the_newest_meta_alone",
          "cuts_under_a_snapshot",
          "damage_looks_torn",
          "db_commits_are_not_durable",
          "digest_follows_compaction",
          "drops_its_files_before_the_removal",
          "ends_the_alarm_of_another_member",
          "every_leader_reads_alone",
          "fenced_member_sends_a_snapshot",
          "flushes_ahead_of_the_log",
          "forwards_a_bound_proposal",
          "founds_after_a_timeout",
          "heartbeats_commit_what_may_differ",
          "heartbeats_count_as_progress",
          "ignores_failed_writes",
          "index_committed_before_its_effects",
          "installs_a_db_before_it_reads_it",
          "judges_without_a_majority",
          "keeps_an_index_file_that_does_not_fit",
          "leaders_snapshot_is_not_recorded",
          "lessor_recovered_after_the_key_store",
          "members_compact_differently",
          "moves_a_page_unchecked",
          "new_db_resets_the_vote",
          "new_leaders_trust_old_clocks",
          "nobody_is_judged",
          "obeys_a_removal_on_hearsay",
          "obeys_an_old_order",
          "old_permissions_count",
          "pauses_count_against_others",
          "priority_outranks_health",
          "progress_ahead_of_events",
          "promotes_a_foreign_learner",
          "raft_does_not_hear_of_learners",
          "reads_ahead_of_apply",
          "reads_without_a_quorum",
          "received_db_is_not_synced",
          "recovery_counts_an_empty_member",
          "recovery_drops_the_uncommitted",
          "rejoins_under_its_old_id",
          "removes_below_three",
          "renewals_are_forgotten",
          "renews_what_has_expired",
          "repair_founds_a_cluster",
          "repairs_for_ever",
          "repeats_after_a_snapshot",
          "repeats_an_unbound_proposal",
          "repeats_when_the_term_ends",
          "requests_of_etcd_35_are_refused",
          "reuses_read_contexts_after_a_restart",
          "revokes_without_its_term",
          "rewrites_a_damaged_page",
          "saves_a_trimmed_index",
          "scrubs_the_cache",
          "sends_a_snapshot_unchecked",
          "sends_away_what_has_left",
          "serves_a_record_unchecked",
          "steps_down_without_a_successor",
          "strangers_in_the_db_vote",
          "takes_a_db_older_than_its_log",
          "takes_back_a_repeated_proposal",
          "the_index_of_a_received_db_is_lost",
          "trusts_the_db_under_its_index",
          "two_members_confirm_a_read",
          "trusts_the_file_after_other_writers",
          "users_outlive_a_snapshot",
          "votes_without_fsync",
          "wal_segment_has_no_durable_name",
          "watchers_miss_what_is_compacted",
          "witness_believes_its_note",
          "witness_checks_only_its_own_ticket",
          "witness_claims_after_a_restart",
          "witness_counts_unsynced_entries",
          "witness_does_not_inherit",
          "witness_follower_does_not_flush",
          "witness_follower_keeps_holding",
          "witness_has_no_barrier",
          "witness_holds_without_a_claim",
          "witness_ignores_a_pending_change",
          "witness_ignores_the_term",
          "witness_ignores_the_word",
          "witness_keeps_the_old_ticket",
          "witness_leader_does_not_flush",
          "witness_leader_keeps_holding",
          "witness_outlasts_a_change_of_voters",
          "witness_pairs_without_settling",
          "witness_reads_before_a_commit",
          "witness_repeats_a_creation",
          "witness_swaps_a_missing_ticket",
          "witness_swaps_without_a_condition",
          "witness_takes_an_old_barrier",
          "witness_takes_an_old_reply",
          "witness_takes_the_ticket_early",
          "witness_votes_before_its_check"};
}

bool plant(std::string_view name) {
#ifdef ETCD_PLANTS
  const std::vector<std::string_view> known = planted_bugs();
  const auto found = std::ranges::find(known, name);
  if (found == known.end()) return false;
  base::planted_bug() = *found;
  return true;
#else
  (void)name;
  return false;
#endif
}

int find_planted_bugs(std::uint64_t first, std::uint64_t last, const TrySeed& try_seed) {
  int missed = 0;
  for (const std::string_view name : planted_bugs()) {
    const std::string output = output_of([&](int out) {
      if (!plant(name)) return;
      for (std::uint64_t seed = first; seed <= last; ++seed) {
        say(out, "seed " + std::to_string(seed) + "\n");
        const std::string wrong = try_seed(seed, scene_that_shows(name));
        if (!wrong.empty()) return say(out, wrong);
      }
    });
    const std::size_t at = output.rfind("seed ");
    const std::size_t end = output.find('\n', at);
    const std::string seen = end == std::string::npos ? "" : output.substr(end + 1, output.find('\n', end + 1) - end - 1);
    std::string seed = at == std::string::npos ? "?" : output.substr(at + 5, end - at - 5);
    if (const Scene scene = scene_that_shows(name); scene != Scene::kNone)
      seed += " with `--scene " + std::to_string(static_cast<int>(scene)) + "`";
    std::printf("| %.*s | %s | %s |\n", static_cast<int>(name.size()), name.data(), seen.empty() ? "not found" : seed.c_str(), seen.c_str());
    std::fflush(stdout);
    missed += seen.empty() ? 1 : 0;
  }
  return missed;
}

}  // namespace etcd::sim
