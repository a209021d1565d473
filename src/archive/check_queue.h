// CheckQueue: chooses the next base to check, so that a base whose check cannot finish blocks no
// newer base. Pure.
//
// Such a base is postponed to the next round. Once a newer base is checked, the pauses double.
// Owner: the Keeper.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "archive/catalog.h"

namespace etcd::archive {

class CheckQueue {
 public:
  enum class Step : std::uint8_t { kCopy, kLog };

  void begin_round(const Chain& chain);
  // The oldest untried base after the newest checked base, or else the postponed base that has
  // been due for longest. Returns nullptr if no base is due in this round.
  const Base* next(const Chain& chain) const;
  // The check has a result, good or bad.
  void finish(const Base& base);
  void postpone(const Chain& chain, const Base& base, Step failed);
  // Whether the base has repeatedly failed to restore. The check of a log must not begin with it.
  bool is_unusable(const Base& base) const;

 private:
  struct Postponed {
    std::uint64_t due_round = 0;
    std::uint64_t pause_rounds = 1;
    std::uint64_t failed_copies = 0;
  };

  std::uint64_t round_ = 0;
  std::set<std::string> tried_;  // Both are keyed by the folder of a base.
  std::map<std::string, Postponed> postponed_;
};

}  // namespace etcd::archive
