// ProposalQueue: the proposals that wait until raft takes them, and the proposals that are lost and
// must be repeated. The Replica says when raft takes which kind.
//
// Owner: Replica. Pure.
// Invariants:
// - A proposal is handed out once, or again if it is certainly lost (see SentProposals).
// - drop_late() leaves no proposal whose caller has got a timeout.
// - A proposal for the leader of one term is released only to that leader.
// - One input of raft at a time awaits its output, so it is certain which proposals raft drops.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "node/inboxes.h"
#include "node/outage.h"
#include "node/replica/sent_proposals.h"
#include "raft/input.h"
#include "raft/output.h"

namespace etcd::node {

// Returns the proposal's first membership change.
std::optional<raft::ConfChange> change_in(const raft::Proposal& proposal);

class ProposalQueue {
 public:
  using Time = std::chrono::nanoseconds;
  // Followers wait longer than this for their proposals.
  static constexpr std::chrono::seconds kMaxForwardedWait{3};
  static constexpr std::size_t kMaxForwardedMessages = 4096;

  struct Callers {
    std::function<bool(std::uint64_t id)> is_waiting;
    // Returns nothing if the caller has an answer, or has canceled its call.
    std::function<std::optional<Requester>(std::uint64_t id)> requester_of;
    std::function<void(Rejected)> reject;
  };
  explicit ProposalQueue(Callers callers) : callers_(std::move(callers)) {}

  void add(ProposedBatch batch);
  void add(ProposedChange change) { changes_.push_back(std::move(change)); }
  // `received` has a follower's proposal. It is dropped if the queue is full.
  void add_forwarded(raft::Receive received, Time now);
  // Queues this member's proposals again that have come back without reaching a log.
  void take_back(raft::Proposal proposal, Time now);

  // These two forget the proposals whose callers have got a timeout.
  void drop_late(Time now);
  void forget_late_sent(Time now);
  // Rejects the proposals whose clients may try another member.
  void send_away(Outage outage);
  // The voters have changed to those of `conf`. Rejects the waiting changes of voters.
  void refuse_changes_of_voters(const raft::ConfState& conf);
  // Releases the proposals for the leader of `led_term`, and rejects those for other terms.
  // `led_term` is 0 unless this member leads and takes proposals. If it is not 0, take_ready() must
  // follow before proposals are added or dropped.
  void admit_as_leader(Term led_term);

  struct Conditions {
    Term term;
    bool clients_wait = false;
    // Gets an entry's size, and the size of the entries that this call has taken before it.
    std::function<bool(std::size_t entry_bytes, std::size_t taken_bytes)> waits_for_disk_space;
  };
  struct Ready {
    std::vector<Proposed> own;
    std::vector<Proposed> of_clients;
  };
  Ready take_ready(const Conditions& conditions);
  std::vector<ProposedChange> take_changes() { return std::exchange(changes_, {}); }
  // Offers each forwarded proposal in order, and keeps it if `take` returns false.
  void offer_forwarded(const std::function<bool(raft::Receive&)>& take);

  // These two make one input of raft. Pass its output to see_output() before the next input.
  enum class Binding : std::uint8_t { kAnyTerm, kThisTerm };
  raft::Propose make_input(std::vector<Proposed> proposals, Term term, Binding binding);
  raft::ProposeConfChange make_input(ProposedChange proposed);
  // Rejects the proposals that raft has dropped, and queues the lost proposals again.
  void see_output(const raft::Output& output, Term term);
  // Raft has no more output, so it has taken the last input.
  void see_end_of_output() { fed_ids_.clear(); }

 private:
  struct Forwarded {
    raft::Receive received;
    Time until;
  };

  bool is_late(std::int64_t deadline_ns, std::uint64_t id, Time now) const;
  void add_lost(std::vector<Proposed> lost);

  const Callers callers_;
  std::vector<Proposed> waiting_;
  std::size_t admitted_ = 0;  // So many at the end of `waiting_` are only for this leader.
  std::vector<ProposedBatch> for_leader_;
  std::vector<ProposedChange> changes_;
  std::vector<Forwarded> forwarded_;
  SentProposals sent_;
  std::vector<std::uint64_t> fed_ids_;  // The proposals of the input that awaits its output.
};

}  // namespace etcd::node
