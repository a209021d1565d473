// ReadIndex: the commit index as of now, confirmed by a quorum to be no other leader's past (thesis 6.4).

#include "base/plant.h"
#include "raft/core.h"

namespace etcd::raft {

namespace {

constexpr std::size_t kMaxWaitingReads = 64 * 1024;

}  // namespace

void Raft::Core::on(ReadIndex event) {
  if (role_ == Role::kLeader) return handle_read({MemberId(0), std::move(event.context)});
  if (role_ == Role::kFollower && leader_ != MemberId(0)) {
    out_.send_now.push_back({config_.id, leader_, Term(0), ReadIndexRequest{std::move(event.context)}});
    return;
  }
  if (role_ == Role::kFollower) {
    note(kInfo, "{} no leader at term {}; dropping index reading msg", config_.id, term_);
  }
  out_.reads_dropped.push_back(std::move(event.context));
}

bool Raft::Core::committed_in_own_term() const { return log_.term(committed_) == term_; }

// A request reaches only leaders of the asker's term or a later one, also if it is forwarded. So
// neither member was in a later term than this one when the read began. That is all that the
// asker's answer to a heartbeat would prove. docs/decisions/0013 has the whole argument.
bool Raft::Core::is_confirmed_by_asking(MemberId asker) const {
  if (!config_.counts_the_asker || asker == MemberId(0)) return false;
  if (PLANTED(a_learner_confirms_a_read) && !members_.is_voter(asker)) return true;
  if (PLANTED(two_members_confirm_a_read) && members_.is_voter(asker)) return true;
  const auto has_confirmed = [&](MemberId id) -> std::uint64_t {
    return id == config_.id || id == asker ? 1 : 0;
  };
  return joint_reached(members_.conf.voters, members_.conf.voters_outgoing, has_confirmed) == 1;
}

// Before its term's first commit a leader does not know what is committed: a read waits for that, even with a single voter.
void Raft::Core::handle_read(ReadRequest request) {
  if (leading_.reads.size() + leading_.postponed_reads.size() >= kMaxWaitingReads) {
    if (request.from == MemberId(0)) out_.reads_dropped.push_back(std::move(request.context));
  } else if (PLANTED(reads_without_a_quorum)) {
    answer_read(request, committed_);
  } else if (PLANTED(asker_confirms_before_a_commit) && is_confirmed_by_asking(request.from)) {
    answer_read(request, committed_);
  } else if (!committed_in_own_term() && !(PLANTED(witness_reads_before_a_commit) && is_alone())) {
    leading_.postponed_reads.push_back(std::move(request));
  } else if (is_own_quorum() || is_confirmed_by_asking(request.from)) {
    answer_read(request, committed_);
  } else {
    leading_.reads.add(std::move(request), committed_);
    leading_.confirm_reads = true;
  }
}

// One round of heartbeats for all reads since the last flush.
void Raft::Core::confirm_reads() {
  leading_.confirm_reads = false;
  if (leading_.reads.empty()) return;
  leading_.reads.acknowledge(config_.id, leading_.reads.asked());
  broadcast_heartbeat();
}

void Raft::Core::answer_confirmed_reads() {
  for (const ReadQueue::Confirmed& read : leading_.reads.take_confirmed(quorum_conf()))
    answer_read(read.request, read.index);
}

void Raft::Core::answer_read(const ReadRequest& request, LogIndex index) {
  if (request.from == MemberId(0)) {
    out_.reads.push_back({index, request.context});
  } else {
    send(request.from, ReadIndexResponse{index, request.context});
  }
}

void Raft::Core::release_postponed_reads() {
  if (leading_.postponed_reads.empty() || !committed_in_own_term()) return;
  for (ReadRequest& request : std::exchange(leading_.postponed_reads, {})) {
    handle_read(std::move(request));
  }
}

// Reports all reads that wait here: after a change of term or role, no quorum will confirm them.
// Other members repeat their own requests.
void Raft::Core::drop_reads() {
  std::vector<ReadRequest> lost = leading_.reads.take_all();
  for (ReadRequest& request : std::exchange(leading_.postponed_reads, {})) {
    lost.push_back(std::move(request));
  }
  for (ReadRequest& request : lost) {
    if (request.from == MemberId(0)) out_.reads_dropped.push_back(std::move(request.context));
  }
}

}  // namespace etcd::raft
