#include "options.h"

#include <charconv>
#include <iostream>
#include <map>

#include "state.h"

namespace etcd::model {

namespace {

const std::map<std::string_view, Bug> kBugs = {
    {"witness_believes_its_note", Bug::kBelievesItsNote},
    {"witness_checks_only_its_own_ticket", Bug::kChecksOnlyItsOwnTicket},
    {"witness_claims_after_a_restart", Bug::kClaimsAfterARestart},
    {"witness_counts_in_the_ticket_first", Bug::kCountsInTheTicketFirst},
    {"witness_counts_unsynced_entries", Bug::kCountsUnsyncedEntries},
    {"witness_counts_without_a_condition", Bug::kCountsWithoutACondition},
    {"witness_does_not_inherit", Bug::kDoesNotInherit},
    {"witness_fences_without_a_barrier", Bug::kFencesWithoutABarrier},
    {"witness_fences_without_a_counter", Bug::kFencesWithoutACounter},
    {"witness_follower_does_not_flush", Bug::kFollowerDoesNotFlush},
    {"witness_follower_keeps_holding", Bug::kFollowerKeepsHolding},
    {"witness_has_no_barrier", Bug::kHasNoBarrier},
    {"witness_holds_without_a_claim", Bug::kHoldsWithoutAClaim},
    {"witness_ignores_a_pending_change", Bug::kIgnoresAPendingChange},
    {"witness_ignores_the_counter", Bug::kIgnoresTheCounter},
    {"witness_ignores_the_term", Bug::kIgnoresTheTerm},
    {"witness_ignores_the_word", Bug::kIgnoresTheWord},
    {"witness_keeps_reading_alone", Bug::kKeepsReadingAlone},
    {"witness_keeps_the_old_ticket", Bug::kKeepsTheOldTicket},
    {"witness_leader_does_not_flush", Bug::kLeaderDoesNotFlush},
    {"witness_leader_keeps_holding", Bug::kLeaderKeepsHolding},
    {"witness_outlasts_a_change_of_voters", Bug::kOutlastsAChangeOfVoters},
    {"witness_pairs_without_settling", Bug::kPairsWithoutSettling},
    {"witness_reads_before_a_commit", Bug::kReadsBeforeACommit},
    {"witness_repeats_a_creation", Bug::kRepeatsACreation},
    {"witness_reuses_a_counter", Bug::kReusesACounter},
    {"witness_swaps_a_missing_ticket", Bug::kSwapsAMissingTicket},
    {"witness_swaps_without_a_condition", Bug::kSwapsWithoutACondition},
    {"witness_takes_an_old_barrier", Bug::kTakesAnOldBarrier},
    {"witness_takes_an_old_reply", Bug::kTakesAnOldReply},
    {"witness_takes_the_ticket_early", Bug::kTakesTheTicketEarly},
    {"witness_taking_erases_the_counter", Bug::kTakingErasesTheCounter},
    {"witness_taking_erases_the_winner", Bug::kTakingErasesTheWinner},
    {"witness_votes_before_its_check", Bug::kVotesBeforeItsCheck},
};

const std::map<std::string_view, int Options::*> kNumbers = {
    {"terms", &Options::terms},   {"log", &Options::log},         {"members", &Options::members},
    {"voters", &Options::voters}, {"changes", &Options::changes}, {"millions", &Options::millions},
    {"counts", &Options::counts},
};

const std::map<std::string_view, bool Options::*> kSwitches = {
    {"unpaired", &Options::unpaired},
    {"fast_disk", &Options::fast_disk},
    {"emptied", &Options::emptied},
    {"recover", &Options::recover},
    {"taken", &Options::taken},
    {"rollback", &Options::rollback},
    {"holder_rollback", &Options::holder_rollback},
    {"checks", &Options::checks},
    {"unread", &Options::unread},
    {"old_release", &Options::old_release},
    {"bucket_rollback", &Options::bucket_rollback},
    {"trace", &Options::trace},
};

bool parse_word(std::string_view word, Options& options) {
  const std::size_t equals = word.find('=');
  if (equals == std::string_view::npos) {
    if (!kSwitches.contains(word)) return false;
    options.*kSwitches.at(word) = true;
    return true;
  }
  const std::string_view name = word.substr(0, equals);
  const std::string_view value = word.substr(equals + 1);
  if (name == "plant" && kBugs.contains(value) && options.has(Bug::kNone)) {
    options.bug = kBugs.at(value);
    return true;
  }
  if (!kNumbers.contains(name)) return false;
  int& number = options.*kNumbers.at(name);
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
  return error == std::errc() && end == value.data() + value.size() && number >= 0;
}

bool is_supported(const Options& options) {
  if (options.terms < 1 || options.terms > kMaxTerm || options.log > kMaxLog) return false;
  if (options.voters < 1 || options.voters > options.members) return false;
  if (options.counts > kMaxCounter || (options.counts > 0 && !options.checks)) return false;
  if (options.rollback) return options.members == 2 && options.changes == 0;
  return options.members <= kMaxMembers && !options.holder_rollback;
}

}  // namespace

std::optional<Options> parse_options(std::span<const std::string_view> words) {
  Options options;
  for (const std::string_view word : words) {
    if (parse_word(word, options)) continue;
    std::cerr << word << " is not a valid option; see tests/robustness/model/options.h\n";
    return std::nullopt;
  }
  if (is_supported(options)) return options;
  std::cerr << "the model does not support these bounds; see tests/robustness/model/README.md\n";
  return std::nullopt;
}

}  // namespace etcd::model
