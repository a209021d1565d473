#include "node/replica/proposal_queue.h"

#include <algorithm>
#include <iterator>

#include "apply/request.h"
#include "base/check.h"
#include "base/plant.h"
#include "raft/codec.h"

namespace etcd::node {

namespace {

std::vector<std::uint64_t> ids_of(const std::vector<Proposed>& proposals) {
  std::vector<std::uint64_t> ids(proposals.size());
  std::ranges::transform(proposals, ids.begin(), &Proposed::id);
  return ids;
}

// Returns whether the change may leave fewer working members than a quorum. A promotion does not
// count: its learner works already.
bool changes_voters(const raft::ConfChange& change, const raft::ConfState& conf) {
  const bool is_learner = std::ranges::binary_search(conf.learners, change.node_id);
  return !is_learner && (change.type == raft::ConfChangeType::kAddNode ||
                         change.type == raft::ConfChangeType::kRemoveNode);
}

}  // namespace

std::optional<raft::ConfChange> change_in(const raft::Proposal& proposal) {
  for (const raft::ProposedEntry& entry : proposal.entries) {
    if (entry.type != raft::EntryType::kConfChange) continue;
    if (auto change = raft::decode_conf_change(entry.data)) return std::move(*change);
  }
  return std::nullopt;
}

void ProposalQueue::add(ProposedBatch batch) {
  CHECK(admitted_ == 0, admitted_);
  if (batch.leader_term != Term(0)) return for_leader_.push_back(std::move(batch));
  std::ranges::move(batch.entries, std::back_inserter(waiting_));
}

void ProposalQueue::add_forwarded(raft::Receive received, Time now) {
  CHECK(std::holds_alternative<raft::Proposal>(received.message.body), received.message.from);
  if (forwarded_.size() < kMaxForwardedMessages)
    forwarded_.push_back({std::move(received), now + kMaxForwardedWait});
}

// The leader's address has refused the connection, or the old leader has passed the proposals on to
// this member.
void ProposalQueue::take_back(raft::Proposal proposal, Time now) {
  std::vector<Proposed> lost;
  for (raft::ProposedEntry& entry : proposal.entries) {
    if (entry.type == raft::EntryType::kConfChange) {
      auto change = raft::decode_conf_change(entry.data);
      if (change) changes_.push_back({std::move(*change), now.count()});
    }
    if (entry.type != raft::EntryType::kNormal) continue;
    const std::uint64_t id = apply::request_id({{}, {}, entry.type, entry.data});
    if (proposal.bound_term == Term(0)) {
      lost.push_back({.entry = std::move(entry.data), .id = id, .deadline_ns = now.count()});
    } else if (std::optional<Proposed> sent = sent_.take_back(proposal.bound_term, id)) {
      lost.push_back(std::move(*sent));
    }
  }
  add_lost(std::move(lost));
}

// Queues the lost proposals whose callers still wait. Ids grow, so sorting restores the order in
// which each client has sent its writes.
void ProposalQueue::add_lost(std::vector<Proposed> lost) {
  if (lost.empty()) return;
  for (Proposed& proposal : lost) {
    const std::optional<Requester> requester = callers_.requester_of(proposal.id);
    if (!requester) continue;
    proposal.requester = *requester;
    waiting_.push_back(std::move(proposal));
  }
  std::ranges::sort(waiting_, {}, &Proposed::id);
}

bool ProposalQueue::is_late(std::int64_t deadline_ns, std::uint64_t id, Time now) const {
  return deadline_ns <= now.count() && !callers_.is_waiting(id);
}

// Otherwise all proposals of an hour without a leader would gather, and be written after it.
void ProposalQueue::drop_late(Time now) {
  CHECK(admitted_ == 0, admitted_);
  std::erase_if(changes_, [&](const ProposedChange& proposed) {
    return is_late(proposed.deadline_ns, proposed.change.id, now);
  });
  std::erase_if(waiting_, [&](const Proposed& proposal) {
    return is_late(proposal.deadline_ns, proposal.id, now);
  });
  std::erase_if(forwarded_, [&](const Forwarded& forwarded) { return forwarded.until <= now; });
}

void ProposalQueue::forget_late_sent(Time now) {
  sent_.forget_if([&](const Proposed& sent) { return is_late(sent.deadline_ns, sent.id, now); });
}

// A waiting proposal has never left this member, or is certainly lost. So its client may send it to
// another member.
void ProposalQueue::send_away(Outage outage) {
  std::vector<std::uint64_t> ids;
  if (PLANTED(sends_away_what_has_left)) ids = ids_of(sent_.take_all());
  std::erase_if(waiting_, [&](const Proposed& proposal) {
    if (!is_sent_away(proposal.requester, outage)) return false;
    ids.push_back(proposal.id);
    return true;
  });
  if (!ids.empty()) callers_.reject({std::move(ids), error_of(outage)});
}

// Each waiting change was allowed because it would leave a quorum of the previous voters. It might
// leave no quorum of the new voters.
void ProposalQueue::refuse_changes_of_voters(const raft::ConfState& conf) {
  std::erase_if(changes_, [&](const ProposedChange& proposed) {
    if (!changes_voters(proposed.change, conf)) return false;
    callers_.reject({{proposed.change.id}, Error{Errc::kTooManyRequests}});
    return true;
  });
  std::erase_if(forwarded_, [&](const Forwarded& forwarded) {
    const auto change = change_in(std::get<raft::Proposal>(forwarded.received.message.body));
    return change && changes_voters(*change, conf);
  });
}

void ProposalQueue::admit_as_leader(Term led_term) {
  for (ProposedBatch& batch : std::exchange(for_leader_, {})) {
    if (batch.leader_term == led_term) {
      admitted_ += batch.entries.size();
      std::ranges::move(batch.entries, std::back_inserter(waiting_));
    } else {
      callers_.reject({ids_of(batch.entries), Error{Errc::kNotLeader}});
    }
  }
}

// The proposals that only this leader may make do not wait for space: the next leader would get
// them.
ProposalQueue::Ready ProposalQueue::take_ready(const Conditions& conditions) {
  const std::size_t may_wait = waiting_.size() - std::exchange(admitted_, 0);
  if (PLANTED(repeats_when_the_term_ends) && sent_.has_earlier_than(conditions.term))
    add_lost(sent_.take_all());
  const bool clients_wait = conditions.clients_wait || sent_.has_earlier_than(conditions.term);
  Ready ready;
  ready.of_clients.reserve(waiting_.size());
  std::vector<Proposed> kept;
  std::size_t taken_bytes = 0;
  for (std::size_t i = 0; i < waiting_.size(); ++i) {
    Proposed& proposal = waiting_[i];
    const bool is_own = proposal.requester == Requester::kMember;
    if ((!is_own && clients_wait) ||
        (i < may_wait && conditions.waits_for_disk_space(proposal.entry.size(), taken_bytes))) {
      kept.push_back(std::move(proposal));
      continue;
    }
    taken_bytes += proposal.entry.size();
    (is_own ? ready.own : ready.of_clients).push_back(std::move(proposal));
  }
  waiting_.assign(std::move_iterator(kept.begin()), std::move_iterator(kept.end()));
  return ready;
}

void ProposalQueue::offer_forwarded(const std::function<bool(raft::Receive&)>& take) {
  for (Forwarded& forwarded : std::exchange(forwarded_, {})) {
    if (!take(forwarded.received)) forwarded_.push_back(std::move(forwarded));
  }
}

raft::Propose ProposalQueue::make_input(std::vector<Proposed> proposals, Term term,
                                        Binding binding) {
  CHECK(fed_ids_.empty() && !proposals.empty(), fed_ids_.size());
  fed_ids_ = ids_of(proposals);
  raft::Propose input{.data = {}, .is_bound = binding == Binding::kThisTerm};
  input.data.reserve(proposals.size());
  for (Proposed& proposal : proposals) {
    const bool is_own = proposal.requester == Requester::kMember;
    CHECK(!is_own || !input.is_bound, proposal.id);
    input.data.push_back(proposal.entry);
    if (input.is_bound || (PLANTED(repeats_an_unbound_proposal) && !is_own))
      sent_.add(term, std::move(proposal));
  }
  return input;
}

raft::ProposeConfChange ProposalQueue::make_input(ProposedChange proposed) {
  CHECK(fed_ids_.empty(), fed_ids_.size());
  fed_ids_ = {proposed.change.id};
  return {std::move(proposed.change)};
}

// The callers of dropped proposals learn that these were never in the log, and whether another
// member may take them.
void ProposalQueue::see_output(const raft::Output& output, Term term) {
  std::vector<std::uint64_t> fed = std::exchange(fed_ids_, {});
  if (!output.dropped.empty()) {
    for (const std::uint64_t id : fed) (void)sent_.take_back(term, id);
    const bool is_too_much = output.dropped.front() == raft::DropReason::kTooMuchUncommitted;
    callers_.reject(
        {std::move(fed), Error{is_too_much ? Errc::kTooManyRequests : Errc::kNoLeader}});
  }
  if (output.persist && output.persist->snapshot)
    sent_.see_snapshot(output.persist->snapshot->metadata.term);
  add_lost(sent_.see_committed(output.committed));
}

}  // namespace etcd::node
