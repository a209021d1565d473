// The gate: one table decides whether a member's database may be replaced, and whether the old
// files stay. Pure. docs/internals/repair.md#the-gate has the same table for operators.
//
// Only a proof may delete: if the comparison cannot tell, the old files are kept or the replacement
// is refused. The two exceptions are kLeaderSnapshot and kRepairWithoutSpace.
//
// A caller asks as soon as it has compared the data, so that a refusal changes nothing, and
// passes the permit on. Code that continues after a crash, or for another process, asks again, with
// kUnknown unless it has a stored proof.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace etcd::datadir {

// The reason for a replacement. Each comment names what counts as consent, if anything does.
enum class Cause : std::uint8_t {
  kDefragmentation,
  kLeaderSnapshot,  // --repair=never
  kDamagedDb,
  kRepairWithoutSpace,
  kOutdatedDb,
  kNewId,     // `etcdutl rejoin --yes`
  kRemoval,   // A removal that the member has applied, or that its flags expect.
  kRestore,   // --accept-less, or naming the state to restore.
  kRecovery,  // `etcdutl recover --yes`
};

// Whether the history of the new data contains the member's data.
enum class Containment : std::uint8_t { kProven, kUnknown, kRefuted };

enum class Consent : std::uint8_t { kNone, kGiven };

constexpr Consent consent_if(bool is_given) {
  return is_given ? Consent::kGiven : Consent::kNone;
}

// The fate of the old files.
enum class Verdict : std::uint8_t {
  kRefuse,
  kKeep,         // Only a person removes them.
  kKeepBriefly,  // The member removes them within a week.
  kDiscard,
};

// A verdict other than kRefuse. replace_db() needs a permit, and only the table makes permits.
class Permit {
 public:
  Verdict verdict() const { return verdict_; }

 private:
  friend Result<Permit> judge_replacement(Cause cause, Containment containment, Consent consent);
  explicit Permit(Verdict verdict) : verdict_(verdict) {}

  Verdict verdict_;
};

// Errors: kInvalid if the verdict is kRefuse.
Result<Permit> judge_replacement(Cause cause, Containment containment,
                                 Consent consent = Consent::kNone);

}  // namespace etcd::datadir
