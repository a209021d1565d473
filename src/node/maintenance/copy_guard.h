// CopyGuard: notices that another program has the db file open, as `tar` has during a backup.
//
// The db of an idle member does not change, so operators copy it. Pages that move meanwhile would
// tear that copy. A copy survives one commit, which writes only to free pages.
//
// Owner: the flush stage.
#pragma once

#include <cstdint>

#include "base/log.h"
#include "bolt/db.h"

namespace etcd::node {

class CopyGuard {
 public:
  explicit CopyGuard(base::Logger& logger) : logger_(logger) {}

  // The answer is at most kMaxAgeNs old. Logs each change of it.
  bool is_copied(bolt::Db& db, std::int64_t now_ns);

  // Each check holds up a program that opens the file at that moment, so checks are rare.
  static constexpr std::int64_t kMaxAgeNs = 100'000'000;

 private:
  base::Logger& logger_;
  bool is_copied_ = false;
  std::int64_t next_check_ns_ = 0;
};

}  // namespace etcd::node
