// The options of one search: its bounds, the accidents that it includes, and a planted bug.
#pragma once

#include <optional>
#include <span>
#include <string_view>

namespace etcd::model {

// Each bug removes one condition of the design. The names are those of sim/plants.cc.
enum class Bug {
  kNone,
  kBelievesItsNote,
  kChecksOnlyItsOwnTicket,
  kClaimsAfterARestart,
  kCountsInTheTicketFirst,
  kCountsUnsyncedEntries,
  kCountsWithoutACondition,
  kDoesNotInherit,
  kFencesWithoutABarrier,
  kFencesWithoutACounter,
  kFollowerDoesNotFlush,
  kFollowerKeepsHolding,
  kHasNoBarrier,
  kHoldsWithoutAClaim,
  kIgnoresAPendingChange,
  kIgnoresTheCounter,
  kIgnoresTheTerm,
  kIgnoresTheWord,
  kKeepsReadingAlone,
  kKeepsTheOldTicket,
  kLeaderDoesNotFlush,
  kLeaderKeepsHolding,
  kOutlastsAChangeOfVoters,
  kPairsWithoutSettling,
  kReadsBeforeACommit,
  kRepeatsACreation,
  kReusesACounter,
  kSwapsAMissingTicket,
  kSwapsWithoutACondition,
  kTakesAnOldBarrier,
  kTakesAnOldReply,
  kTakesTheTicketEarly,
  kTakingErasesTheCounter,
  kTakingErasesTheWinner,
  kVotesBeforeItsCheck,
};

struct Options {
  int terms = 3;      // The highest term.
  int log = 3;        // The length of the longest log.
  int members = 2;    // Voters and learners.
  int voters = 2;     // The number of voters in the first state.
  int changes = 0;    // The most changes of voters in one log.
  int counts = 0;     // With `checks`: the highest counter of a holder. 0 leaves counters out.
  int millions = 25;  // The search gives up after so many million states.

  bool unpaired = false;         // The first state has no ticket.
  bool fast_disk = false;        // Entries are durable at once, which leaves fewer states.
  bool emptied = false;          // Objects vanish from the storage, one by one, at any time.
  bool recover = false;          // An operator lets a member claim after its start.
  bool taken = false;            // A recovery or a restore takes a ticket, and is then undone.
  bool rollback = false;         // One disk is rolled back, but not to a holder's latest note.
  bool holder_rollback = false;  // With `rollback`: also to such a note.
  bool checks = false;           // Members check for a lost win. With `rollback`, wins are lost.
  bool unread = false;           // With `checks`: the storage may be down during a check.
  bool old_release = false;      // With `counts`: a release without counters rewrites a note.
  bool bucket_rollback = false;  // Any ticket may be open again.
  bool trace = false;            // The steps to a violation are printed.

  Bug bug = Bug::kNone;

  bool has(Bug planted) const { return bug == planted; }
};

// The words are NUMBER=N, SWITCH and plant=NAME. Prints the reason if it rejects them.
std::optional<Options> parse_options(std::span<const std::string_view> words);

}  // namespace etcd::model
