// What the log says of what a start has found: etcd's lines.
#pragma once

#include <cstdint>

#include "apply/state_machine.h"
#include "base/log.h"
#include "bolt/db.h"
#include "node/start/recovery.h"

namespace etcd::node {

struct OpenedDb {
  const bolt::Db& db;
  apply::StateMachine& machine;  // read from it
  std::int64_t took_ns = 0;
};
void log_opened(const OpenedDb& opened, base::Logger& logger);

struct RestoredIndex {
  const FoundIndex& found;  // its status says whether the file could be used, too
  const mvcc::Store& store;
  std::int64_t took_ns = 0;
};
// Whether the index came from its file, and why not.
void log_index(const RestoredIndex& restored, base::Logger& logger);

// Which member it is. `has_log`: it has been there before.
void log_member(const Recovery& recovery, bool has_log, base::Logger& logger);

}  // namespace etcd::node
