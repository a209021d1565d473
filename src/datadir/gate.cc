#include "datadir/gate.h"

#include <array>

namespace etcd::datadir {

namespace {

// The verdicts for a containment that is proven, unknown and refuted.
using Row = std::array<Verdict, 3>;

Row row_for(Cause cause, Consent consent) {
  using enum Verdict;
  const bool has_consent = consent == Consent::kGiven;
  switch (cause) {
    case Cause::kDefragmentation: return {kDiscard, kRefuse, kRefuse};

    // A follower that lags behind a compaction can prove nothing, and that is routine. Keeping its
    // database would need more disk space than etcd needs.
    case Cause::kLeaderSnapshot: return {kDiscard, kDiscard, has_consent ? kDiscard : kRefuse};

    case Cause::kDamagedDb: return {kKeepBriefly, kKeep, kRefuse};

    // The damaged database has to go before the new database arrives, so nothing can be compared.
    // The caller has seen a sound quorum of the other members.
    case Cause::kRepairWithoutSpace: return {kDiscard, kDiscard, kRefuse};

    // The database passes its own checks, so a person may have put it there.
    case Cause::kOutdatedDb: return {kKeep, kKeep, kRefuse};

    // The peer that reports the removal may have been forced to continue alone.
    case Cause::kRemoval: return {kKeep, has_consent ? kKeep : kRefuse, kRefuse};

    case Cause::kNewId:
    case Cause::kRestore: return {kKeep, kKeep, has_consent ? kKeep : kRefuse};

    // --yes agrees to the loss of the missing members' writes, not to that of the survivor's.
    case Cause::kRecovery:
      if (has_consent) return {kKeep, kKeep, kRefuse};
      break;
  }
  return {kRefuse, kRefuse, kRefuse};
}

}  // namespace

Result<Permit> judge_replacement(Cause cause, Containment containment, Consent consent) {
  const Verdict verdict = row_for(cause, consent).at(static_cast<std::size_t>(containment));
  if (verdict != Verdict::kRefuse) return Permit(verdict);
  return fail(Errc::kInvalid, "the database may hold the only copy of some writes");
}

}  // namespace etcd::datadir
