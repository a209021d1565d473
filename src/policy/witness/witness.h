// Witness: lets either of two voters continue alone once it has won a ticket in a shared storage.
// README.md has the rules, and docs/operate/two-machines.md is the manual.
//
// Owner: ManagedNode. It runs as jobs of the node's worker.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <string>

#include "policy/witness/absence.h"
#include "policy/witness/pairing.h"
#include "policy/witness/state.h"

namespace etcd::policy {

struct WitnessStatus {
  WitnessState state = WitnessState::kIdle;
  WitnessProblem problem = WitnessProblem::kNone;
  bool may_pair_soon = false;  // The partner runs, and only time is missing.
};

class Witness {
 public:
  // The member's options must have a store. The first step runs as a job.
  Witness(const RunningMember& member, TicketRetirement& retirement);

  // Any thread may call these three.
  WitnessStatus status() const;
  // Answers a POST to kWitnessPath.
  void serve(const std::string& body, std::function<void(node::PeerResponse)> respond);
  // From here on, the member begins no claim, and pairs without a probation.
  void prepare_to_stop();

  // Only for the thread of the jobs.
  const OwnTicket& ticket() const { return own_; }

 private:
  void tick();
  void look();
  void step(const PairView& view);
  bool is_healthy() const;
  bool is_fit_to_continue() const;
  bool has_usable_ticket(const PairView& view) const;
  void claim_if_needed();
  WitnessProblem find_problem(const PairView& view) const;
  WitnessProblem with_health(WitnessProblem problem) const;
  void publish(const PairView& view);
  void report(const WitnessStatus& status, bool is_new_state);

  const RunningMember& member_;
  WitnessStorage storage_{member_, member_.site.options.witness.store};
  OwnTicket own_;
  Admission admission_{member_, storage_, own_};
  Pairing pairing_{member_, storage_, own_, admission_, [this] { look(); }};
  Absence absence_{member_.election_timeout, member_.jobs.now()};
  MemberId partner_;
  int looks_ = 0;  // The replica has yet to answer so many.
  std::chrono::nanoseconds next_claim_ = {};
  std::atomic<bool> is_stopping_ = false;
  bool has_reported_ = false;
  mutable std::mutex mutex_;
  WitnessStatus status_;  // The mutex guards it.
};

}  // namespace etcd::policy
