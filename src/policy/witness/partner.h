// Partner: asks the other member of the pair about its witness, and remembers the last reply.
//
// Owner: Witness. All functions run as jobs, and so do their callbacks.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "policy/running_member.h"
#include "policy/witness/messages.h"

namespace etcd::policy {

class Partner {
 public:
  using Done = std::function<void(const Result<WitnessReply>&)>;

  explicit Partner(const RunningMember& member) : member_(member) {}

  // `request` needs only `to`, and its offer or race.
  void ask(WitnessRequest request, Done done);
  // The last reply has become outdated.
  void assume(WitnessReply reply) { reply_ = std::move(reply); }

  // It is empty if the last request has failed.
  const std::optional<WitnessReply>& reply() const { return reply_; }
  // The partner runs, but has no page for the witness.
  bool lacks_witness() const { return lacks_witness_; }
  // The partner runs, but has other voters or another id.
  bool denies_the_pair() const { return denies_the_pair_; }
  // The report of the last reply or denial.
  const std::optional<TicketReport>& report() const { return report_; }
  std::chrono::nanoseconds round_trip() const { return round_trip_; }

 private:
  const RunningMember& member_;
  std::optional<WitnessReply> reply_;
  std::optional<TicketReport> report_;
  bool lacks_witness_ = false;
  bool denies_the_pair_ = false;
  std::chrono::nanoseconds round_trip_ = {};  // Of the last request without work for the partner.
};

}  // namespace etcd::policy
