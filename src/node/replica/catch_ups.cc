#include "node/replica/catch_ups.h"

#include <algorithm>
#include <utility>

namespace etcd::node {

void CatchUps::sending(MemberId to, Term term, std::size_t db_bytes) {
  if (under_way_.empty()) held_bytes_ = 0;
  std::erase_if(under_way_, [&](const CatchUp& one) { return one.member == to; });
  under_way_.push_back({.member = to, .term = term, .most_bytes = most_held_bytes(db_bytes), .begun_at_bytes = held_bytes_});
}

void CatchUps::sent(const raft::ReportSnapshot& report, std::int64_t now_ns) {
  const auto one = std::ranges::find(under_way_, report.member, &CatchUp::member);
  if (one == under_way_.end() || one->term != report.term) return;
  if (report.sent) {
    one->got_on_ns = now_ns;
  } else {
    under_way_.erase(one);
  }
}

void CatchUps::committed(const raft::Entries& entries) {
  if (!under_way_.empty()) held_bytes_ += raft::payload_bytes(entries);
}

bool CatchUps::settle(const raft::RaftStatus& status, LogIndex compact_to, std::int64_t now_ns) {
  const auto match_of = [&](MemberId member) -> std::optional<LogIndex> {
    const auto progress = std::ranges::find(status.progress, member, &raft::ProgressStatus::id);
    return progress == status.progress.end() ? std::nullopt : std::optional(progress->match);
  };
  for (CatchUp& one : under_way_) {
    const LogIndex match = match_of(one.member).value_or(LogIndex(0));
    if (match > std::exchange(one.match, match) && one.got_on_ns) one.got_on_ns = now_ns;
  }
  const auto is_settled = [&](const CatchUp& one) {
    if (held_bytes_ - one.begun_at_bytes > one.most_bytes || held_bytes_ > 2 * one.most_bytes) return true;
    if (!one.got_on_ns) return false;  // its end is always told
    if (status.role != raft::Role::kLeader || now_ns >= *one.got_on_ns + kPatienceNs) return true;
    return one.match >= compact_to || !match_of(one.member);
  };
  return std::erase_if(under_way_, is_settled) > 0 && under_way_.empty();
}

}  // namespace etcd::node
