// MtuCheck: finds the members that answer a small request, but no large one.
//
// A check is one small survey and up to three large ones. The small one comes first, because a
// large request that gets lost costs its connection, and a TLS handshake needs large packets, too.
//
// Owner: Leadership. Pure.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "node/peers/survey.h"

namespace etcd::node {

class MtuCheck {
 public:
  // Of a large request, and of its answer. This is more than a jumbo frame.
  static constexpr std::size_t kLargeBytes = 10'000;

  // `small` has the answers to the small survey.
  explicit MtuCheck(std::vector<MemberReport> small) : small_(std::move(small)) {
    for (const MemberReport& report : small_) {
      if (report.has_answered) suspects_.push_back(report.member.id);
    }
  }

  void take_large(const std::vector<MemberReport>& reports) {
    for (const MemberReport& report : reports) {
      if (report.has_answered) std::erase(suspects_, report.member.id);
    }
    ++rounds_;
  }
  bool is_done() const { return suspects_.empty() || rounds_ == 3; }
  // They have answered no large request so far.
  const std::vector<MemberId>& suspects() const { return suspects_; }
  const std::vector<MemberReport>& small_answers() const { return small_; }

 private:
  std::vector<MemberReport> small_;
  std::vector<MemberId> suspects_;
  int rounds_ = 0;
};

}  // namespace etcd::node
