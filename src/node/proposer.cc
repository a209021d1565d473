#include "node/proposer.h"

#include <algorithm>
#include <utility>

#include "apply/canonical.h"
#include "apply/request.h"

namespace etcd::node {

namespace {

constexpr int kMemberShift = 48;
constexpr int kCountBits = 8;
constexpr double kMaxTailLoad = 1.5;

}  // namespace

// etcd's layout: 16 bits of the member, 40 of the milliseconds at start, 8 of a count that may run over into the time.
RequestIds::RequestIds(MemberId member, std::int64_t wall_ns)
    : prefix_(member.value << kMemberShift), count_(static_cast<std::uint64_t>(wall_ns / 1'000'000) << kCountBits) {}

std::uint64_t RequestIds::next() {
  constexpr std::uint64_t kCountMask = (std::uint64_t{1} << kMemberShift) - 1;
  for (;;) {
    const std::uint64_t id = prefix_ | (count_.fetch_add(1, std::memory_order_relaxed) & kCountMask);
    if (id != 0) return id;
  }
}

void RaftProposer::propose(Proposal proposal) {
  const auto refuse = [&](Errc why) {
    if (proposal.done) proposal.done(fail(why));
  };
  if (parts_.board.tail_load() > kMaxTailLoad) return refuse(Errc::kTooManyRequests);
  // Every entry passes here, and members of all versions must read it alike.
  if (!apply::is_canonical(proposal.kind, proposal.request.view())) {
    auto canonical = apply::to_canonical(proposal.kind, proposal.request.view());
    if (!canonical) return refuse(canonical.error().code);
    proposal.request = base::SharedBytes(std::move(*canonical));
  }
  const std::uint64_t id = parts_.ids.next();
  base::SharedBytes entry(apply::encode_internal(id, proposal.who, proposal.kind, proposal.request.view()));
  if (entry.size() > parts_.limits.max_request_bytes) return refuse(Errc::kRequestTooLarge);
  const std::int64_t now_ns = parts_.clock.monotonic_ns();
  const std::int64_t own_limit = now_ns + parts_.limits.timeout_ns;
  const std::int64_t deadline = proposal.deadline_ns == 0 ? own_limit : std::min(proposal.deadline_ns, own_limit);
  if (proposal.done) {
    if (proposal.progress != nullptr) proposal.progress->raft_ns = now_ns;
    waiters_.push_back({id, deadline, std::move(proposal.done), now_ns, proposal.progress,
                        proposal.requester, proposal.is_canceled});
  }
  if (proposal.leader_term != Term(0) && proposal.leader_term != leaders_batch_.leader_term) {
    hand_over(leaders_batch_);
    leaders_batch_.leader_term = proposal.leader_term;
  }
  ProposedBatch& batch = proposal.leader_term == Term(0) ? batch_ : leaders_batch_;
  batch.entries.push_back({std::move(entry), id, deadline, proposal.requester});
}

void RaftProposer::submit() {
  hand_over(batch_);
  hand_over(leaders_batch_);
}

void RaftProposer::hand_over(ProposedBatch& batch) {
  if (batch.entries.empty()) return;
  parts_.waiters.add(waiters_);
  const Term leader_term = batch.leader_term;
  parts_.replica.push(std::exchange(batch, {}));
  batch.leader_term = leader_term;
}

}  // namespace etcd::node
