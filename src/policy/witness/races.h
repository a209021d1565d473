// Races: the test of the storage that takes both members. Each must see the other's swap at once,
// and each race between them must have exactly one winner. A pass proves nothing, but a storage
// that lags or that checks the condition without a lock is likely to fail.
//
// Owner: Pairing, on the leader. All functions run as jobs.
#pragma once

#include <functional>
#include <optional>

#include "policy/witness/partner.h"
#include "policy/witness/storage.h"

namespace etcd::policy {

class Races {
 public:
  // In the first round only the partner swaps in time, and in the second only this member.
  static constexpr int kRounds = 22;
  using Done = std::function<void(const Status&)>;

  Races(const RunningMember& member, WitnessStorage& storage, Partner& partner)
      : member_(member), storage_(storage), partner_(partner) {}

  // One run at a time. Errors: kNotExist if the partner does not see this member's tickets;
  // kUnsupported if the storage was rejected; those of the storage and of the partner.
  void run(MemberId partner, Done done);

 private:
  void begin_round();
  void swap_here();
  void swap_there();
  void continue_round();
  Status judge() const;

  const RunningMember& member_;
  WitnessStorage& storage_;
  Partner& partner_;
  Done done_;
  int round_ = 0;
  ticket::Name name_;
  std::string version_;
  std::optional<Result<ticket::Attempt>> here_;
  std::optional<Result<WitnessReply>> there_;
};

}  // namespace etcd::policy
