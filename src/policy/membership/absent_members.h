// AbsentMembers: with --remove-absent-after, the leader removes members that no voter has reached
// for that long, one at a time, down to three voters. A member that is unwanted is removed as soon
// as it has missed two rounds, whatever the number of voters.
//
// Owner: Caretaker, on the worker's thread. Each leader counts from its own election.
#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "policy/running_member.h"

namespace etcd::policy {

class AbsentMembers {
 public:
  explicit AbsentMembers(const RunningMember& member) : member_(member) {}

  void begin_round();

 private:
  void take_reports(const std::vector<node::MemberReport>& reports);
  bool is_present(const node::MemberReport& report) const;
  bool is_unwanted(const node::MemberReport& report) const;
  void remove(MemberId id);
  void next_round();

  const RunningMember& member_;
  std::uint64_t term_ = 0;  // The times below were noted while this member led in that term.
  std::map<MemberId, std::chrono::nanoseconds> absent_since_;
};

}  // namespace etcd::policy
