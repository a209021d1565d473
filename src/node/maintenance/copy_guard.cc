#include "node/maintenance/copy_guard.h"

namespace etcd::node {

bool CopyGuard::is_copied(bolt::Db& db, std::int64_t now_ns) {
  if (now_ns < next_check_ns_) return is_copied_;
  next_check_ns_ = now_ns + kMaxAgeNs;
  if (db.is_open_elsewhere() == is_copied_) return is_copied_;
  is_copied_ = !is_copied_;
  logger_.info(is_copied_ ? "paused shrinking the database file, since another program has it open"
                          : "resumed shrinking the database file");
  return is_copied_;
}

}  // namespace etcd::node
