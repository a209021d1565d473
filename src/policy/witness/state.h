// What a member says about its witness, in its metrics and in its log.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace etcd::policy {

enum class WitnessState : std::uint8_t {
  kIdle,         // This member is not one of exactly two voters.
  kPaired,       // Either member would continue without the other.
  kAlone,        // This member commits without the other.
  kUnprotected,  // The loss of a member may stop the cluster.
};
inline constexpr std::array<std::string_view, 4> kWitnessStateNames = {"idle", "paired", "alone",
                                                                       "unprotected"};

// Why the members are not paired.
enum class WitnessProblem : std::uint8_t {
  kNone,
  kPairing,
  kPartnerAbsent,
  kPartnerHolds,
  kPartnerLacksWitness,
  kPartnersStorage,
  kStorageFails,
  kStorageUnfit,
  kStorageNotShared,
  kRolledBack,
  kProbation,
  kVotersChange,
  kUnhealthy,
  kPartnerUnhealthy,
};
// They are the values of a label, which the doctor, the console and the alerts show as they are.
inline constexpr std::array<std::string_view, 14> kWitnessReasons = {
    "",
    "the members have not paired yet",
    "the other member is absent or behind",
    "the other member has won the ticket",
    "the other member runs without a witness",
    "the other member cannot use the storage",
    "the storage fails",
    "the storage has failed its test",
    "the members do not share one storage",
    "the data directory was rolled back",
    "the members wait after a repeated failure",
    "a change of voters needs the other member",
    "this member has a disk or data problem",
    "the other member has a disk or data problem",
};

inline std::string_view name_of(WitnessState state) {
  return kWitnessStateNames.at(static_cast<std::size_t>(state));
}

inline std::string_view reason_of(WitnessProblem problem) {
  return kWitnessReasons.at(static_cast<std::size_t>(problem));
}

}  // namespace etcd::policy
