// SentProposals: the clients' proposals that can enter the log only in one term, and that are not
// known to be committed yet. It finds those that are lost, so that they can be proposed again.
//
// Terms in the log only grow. So once an entry of a later term is committed, a proposal that was
// not among the entries before it can never be. That holds only for a member that has seen all
// these entries, which a snapshot hides. docs/internals/clients.md has the whole argument.
//
// Owner: ProposalQueue. Pure. Invariant: all proposals are bound to one term.
#pragma once

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "node/inboxes.h"
#include "raft/entries.h"

namespace etcd::node {

class SentProposals {
 public:
  // Returns whether the fate of proposals from before `term` is open. Later proposals wait for it,
  // so that a client's writes keep their order.
  bool has_earlier_than(Term term) const { return !sent_.empty() && term_ < term; }
  // Not while has_earlier_than(term).
  void add(Term term, Proposed proposal);

  // Call it with all committed entries, in order. Returns the proposals that are certainly lost.
  std::vector<Proposed> see_committed(const raft::Entries& entries);
  // The log continues after a snapshot, whose last entry has this term.
  void see_snapshot(Term term);
  // Removes and returns a proposal whose attempt in `term` has not reached any log. Returns nothing
  // if the proposal has been repeated since.
  std::optional<Proposed> take_back(Term term, std::uint64_t id);
  std::vector<Proposed> take_all();

  template <typename Condition>
  void forget_if(Condition condition) {
    std::erase_if(sent_, [&](const auto& one) { return condition(one.second); });
  }

 private:
  Term term_;
  std::unordered_map<std::uint64_t, Proposed> sent_;  // By id.
};

}  // namespace etcd::node
