// RaftProposer: encodes proposals, registers who waits for them, and hands all of one pass to the
// replica. The request in an entry is always canonical (apply/canonical.h).
//
// Owner: one I/O thread (node.h: Proposer).
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "base/clock.h"
#include "node/board.h"
#include "node/inboxes.h"
#include "node/waiters.h"

namespace etcd::node {

// Limits on each proposal. The memory budget limits all together: see Board::tail_load().
struct ProposalLimits {
  std::size_t max_request_bytes = 1536 * 1024;          // --max-request-bytes: of its entry, as in etcd
  std::int64_t timeout_ns = 7'000'000'000;              // of a proposal without a deadline of its own
};

// Gives out request ids: unique in the cluster across restarts, by member, start time and a count.
class RequestIds {
 public:
  RequestIds(MemberId member, std::int64_t wall_ns);
  // Any thread; never 0.
  std::uint64_t next();

 private:
  std::uint64_t prefix_;
  std::atomic<std::uint64_t> count_;
};

class RaftProposer : public Proposer {
 public:
  struct Parts {
    const ProposalLimits& limits;
    RequestIds& ids;
    Waiters& waiters;
    Board& board;
    Inbox<ReplicaInput>& replica;
    base::Clock& clock;
  };

  explicit RaftProposer(const Parts& parts) : parts_(parts) {}

  void propose(Proposal proposal) override;
  void submit() override;

 private:
  void hand_over(ProposedBatch& batch);

  Parts parts_;
  ProposedBatch batch_;
  ProposedBatch leaders_batch_;  // those of one leader_term
  std::vector<Waiters::Waiter> waiters_;
};

}  // namespace etcd::node
