#include "node/replica/sent_proposals.h"

#include <utility>

#include "apply/request.h"
#include "base/check.h"
#include "base/plant.h"

namespace etcd::node {

void SentProposals::add(Term term, Proposed proposal) {
  CHECK(sent_.empty() || term == term_, term, term_);
  term_ = term;
  const std::uint64_t id = proposal.id;
  sent_.emplace(id, std::move(proposal));
}

std::vector<Proposed> SentProposals::see_committed(const raft::Entries& entries) {
  for (const raft::Entry& entry : entries) {
    if (sent_.empty()) break;
    if (entry.term > term_) return take_all();
    sent_.erase(apply::request_id(entry));
  }
  return {};
}

// A snapshot that ends in an earlier term holds none of the proposals.
void SentProposals::see_snapshot(Term term) {
  if (term >= term_ && !PLANTED(repeats_after_a_snapshot)) sent_.clear();
}

std::optional<Proposed> SentProposals::take_back(Term term, std::uint64_t id) {
  if (term != term_ && !PLANTED(takes_back_a_repeated_proposal)) return std::nullopt;
  auto found = sent_.extract(id);
  return found ? std::optional(std::move(found.mapped())) : std::nullopt;
}

std::vector<Proposed> SentProposals::take_all() {
  std::vector<Proposed> all;
  all.reserve(sent_.size());
  for (auto& [id, proposal] : sent_) all.push_back(std::move(proposal));
  sent_.clear();
  return all;
}

}  // namespace etcd::node
