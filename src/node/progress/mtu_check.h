// MtuCheck: finds the followers whose links to the leader lose large packets.
//
// A leader notices such a link when its own entries get lost. But if large writes come only through
// followers, it sees nothing but connections that break. So after a break it sends each follower a
// large request, and once more if one got no answer.
//
// Owner: Leadership, which makes a new one for each term. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "node/peers/survey.h"

namespace etcd::node {

class MtuCheck {
 public:
  static constexpr std::size_t kRequestBytes = 10'000;  // This is more than a jumbo frame.

  // `breaks` is the sum of Link::breaks over the followers.
  void tick(std::uint64_t breaks) {
    const std::optional<std::uint64_t> before = std::exchange(breaks_, breaks);
    if (before && breaks > *before && rounds_left_ == 0 && losses_.empty()) rounds_left_ = kRounds;
  }
  bool is_due() const { return rounds_left_ > 0; }
  void take(const std::vector<MemberReport>& reports) {
    for (const MemberReport& report : reports) {
      if (!report.has_answered) ++losses_[report.member.id];
    }
    rounds_left_ = losses_.empty() ? 0 : rounds_left_ - 1;
  }
  // The member has answered no large request. Whether it answers a small one is still open.
  bool has_failed(MemberId id) const { return losses_.contains(id) && losses_.at(id) == kRounds; }
  // Forgets the result, if there is one, so that the next break starts another check.
  void forget_result() {
    if (!is_due()) losses_.clear();
  }

 private:
  static constexpr int kRounds = 2;

  std::optional<std::uint64_t> breaks_;
  int rounds_left_ = 0;
  std::map<MemberId, int> losses_;
};

}  // namespace etcd::node
