// RecentLeaders: the leaders of the latest terms, as this member has seen them.
//
// A member with a priority that keeps crashing forgets how often it has taken the lead. It reads
// that from the lists of the other members, and waits longer each time.
//
// Owner: Leadership. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "node/progress/streak.h"

namespace etcd::node {

class RecentLeaders {
 public:
  // The list is emptied after `forget_ticks` without a new leader.
  explicit RecentLeaders(std::uint64_t forget_ticks) : forget_ticks_(forget_ticks) {}

  void tick(Term term, MemberId leader) {
    const bool is_new = leader != MemberId(0) && term != term_;
    unchanged_.tick(!is_new);
    if (unchanged_.ticks() >= forget_ticks_) leaders_.clear();
    if (!is_new) return;
    term_ = term;
    if (leaders_.size() == kMaxLeaders) leaders_.erase(leaders_.begin());
    leaders_.push_back(leader);
  }

  // The oldest comes first.
  const std::vector<MemberId>& list() const { return leaders_; }

 private:
  // The progress page has to fit into a small packet.
  static constexpr std::size_t kMaxLeaders = 12;

  std::uint64_t forget_ticks_;
  Term term_;
  Streak unchanged_;
  std::vector<MemberId> leaders_;
};

}  // namespace etcd::node
