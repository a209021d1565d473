// The next step of a member with --shrink-on-stop that has been told to stop. Pure.
//
// A StatefulSet scales down by stopping its last pods at once, and does not tell them why. So the
// voters are ordered by name, and the "tail" is those after the last one that keeps running or is
// wanted (wanted_members.h). The tail is removed from the cluster while it still votes. Without a
// wanted list that needs two members or more that stop at once, and no absent one: members that
// stop in turn are a shutdown.
//
// Invariants: only members of the tail are removed, so the first member never is. Members that may
// vanish are removed before those that wait, so no removal costs the quorum. Nothing is removed
// unless the members before the tail have a quorum among themselves, or while a member of the tail
// is silent.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace etcd::member {

enum class Presence : std::uint8_t {
  kRunning,
  kWaiting,  // It votes until it has been removed.
  kExiting,  // It still votes, but may vanish at any moment.
  kAbsent,
  kSilent,  // Its URLs give no answer, but it has a stream open: DNS may have its old address.
};

struct Voter {
  MemberId id;
  std::string name;
  Presence presence = Presence::kRunning;
  bool is_wanted = false;  // There are wanted lists, and none omits this voter.
};

struct ShrinkStep {
  enum class Kind : std::uint8_t {
    kExit,
    kLinger,     // Later members may be about to stop, too, or one of them is silent.
    kAwaitList,  // The exit would cost the quorum, and the wanted list may be about to change.
    kBegin,      // The member announces that it waits for its removal.
    kWait,
    kMoveLeader,
    kRemove,
  };
  Kind kind = Kind::kExit;
  MemberId member = {};  // This is the member to remove.

  friend bool operator==(const ShrinkStep&, const ShrinkStep&) = default;
};

struct ShrinkFacts {
  // The local member is kExiting until it has taken the step kBegin, and kWaiting afterwards.
  std::vector<Voter> voters;
  MemberId self;
  MemberId leader;
  bool has_list = false;
};

ShrinkStep plan_shrink(ShrinkFacts facts);

}  // namespace etcd::member
