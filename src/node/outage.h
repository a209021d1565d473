// Outage: why this member cannot serve. Except with kNoLeader, it knows that other members can.
// Pure.
//
// The gate, gRPC's health service, the other members and the doctor all go by this one value.
// docs/internals/clients.md says what clients see.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "node/stall.h"

namespace etcd::node {

enum class Outage : std::uint8_t { kNone, kNoLeader, kBehind, kDbStalled, kDiskFull, kFenced };

inline constexpr std::array kOutages = {Outage::kNoLeader, Outage::kBehind, Outage::kDbStalled,
                                        Outage::kDiskFull, Outage::kFenced};

struct OutageFacts {
  bool is_fenced = false;
  bool lacks_leader = false;  // It has heard no leader, or no quorum, for longer than an election.
  Stall stall = Stall::kNone;
  bool is_far_behind = false;
  bool is_tail_full = false;
  bool others_have_space = false;  // Its own disk is full, and the others are a quorum with space.
  bool others_work = false;        // A survey has shown that they are a working quorum.
};

// A full disk, a full tail or a slow state machine counts only while the other members do better.
// Otherwise it is load that the whole cluster has to work off.
constexpr Outage outage_of(const OutageFacts& facts) {
  if (facts.is_fenced) return Outage::kFenced;
  if (facts.stall == Stall::kDiskFull && facts.others_have_space) return Outage::kDiskFull;
  if (facts.stall == Stall::kDbStalled) return Outage::kDbStalled;
  if (facts.lacks_leader || facts.stall == Stall::kNoAnswer) return Outage::kNoLeader;
  // This stall needs no survey: the others have committed entries that never arrived here.
  if (facts.stall == Stall::kNoEntries && !facts.is_tail_full) return Outage::kBehind;
  const bool is_slow = facts.is_far_behind || facts.stall == Stall::kNotApplying;
  return is_slow && facts.others_work ? Outage::kBehind : Outage::kNone;
}

// Returns whether the outage usually lasts until a person acts.
constexpr bool will_last(Outage outage) {
  return outage == Outage::kDbStalled || outage == Outage::kDiskFull || outage == Outage::kFenced;
}

// Returns the label of the metric.
constexpr std::string_view name_of(Outage outage) {
  switch (outage) {
    case Outage::kNone: return "";
    case Outage::kNoLeader: return "no_leader";
    case Outage::kBehind: return "behind";
    case Outage::kDbStalled: return "database_stalled";
    case Outage::kDiskFull: return "disk_full";
    case Outage::kFenced: return "fenced";
  }
  return "";
}

// Each text begins with "this member", by which our client knows that its call has had no effect.
constexpr std::string_view reason_of(Outage outage) {
  switch (outage) {
    case Outage::kNone: return "";
    case Outage::kNoLeader: return "this member has no leader";
    case Outage::kBehind: return "this member is far behind its leader";
    case Outage::kDbStalled: return reason_of(Stall::kDbStalled);
    case Outage::kDiskFull: return reason_of(Stall::kDiskFull);
    case Outage::kFenced: return "this member's state differs from the majority";
  }
  return "";
}

inline Error error_of(Outage outage) {
  return {Errc::kCannotServe, "etcdserver: " + std::string(reason_of(outage))};
}

// For whom a proposal or a read waits.
enum class Requester : std::uint8_t {
  kMember,            // The member itself. Its proposals are never sent away, and never bound.
  kWaitingClient,     // A client that would take an error for a failure.
  kMovingClient,      // A client that retries on another member if it is sent away.
  kOnceMovingClient,  // A client that retries once. Without a quorum, that try would fail too.
};

// Returns whether a request that has had no effect so far ends with error_of(outage).
constexpr bool is_sent_away(Requester requester, Outage outage) {
  if (outage == Outage::kNone || requester == Requester::kMember) return false;
  if (requester == Requester::kOnceMovingClient) return outage != Outage::kNoLeader;
  return requester == Requester::kMovingClient || will_last(outage);
}

}  // namespace etcd::node
