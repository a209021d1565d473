// Looking back: what keys were at a moment, and how they changed.
//
// All calls block on the store. There is no index by key: a search reads the log back from the
// moment on, then one base.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/log_format.h"
#include "archive/rebuild.h"
#include "archive/store.h"
#include "archive/target.h"
#include "base/file.h"
#include "base/result.h"
#include "mvcc/changes.h"

namespace etcd::archive {

// The state of an archive that find_target() has found.
struct PastState {
  Store& store;
  const Source& source;
  base::FileSystem& files;
  std::string db_path;  // This file takes a copy of the base, and is removed at the end.
  Progress progress;
};

// The key's version of that moment, an encoded KeyValue; nothing if it did not exist. Errors of
// both: those of rebuild().
Result<std::optional<std::string>> past_key(const PastState& state, std::string_view key);
// Visits the changes that lead to that state, in their order: the base's, and then the log's. It
// also visits the records of the leases that the base has, or that those log files grant.
struct StateVisitor {
  std::function<Status(const mvcc::Change& change)> change;
  std::function<void(std::string_view record)> lease;
};
Status visit_past_state(const PastState& state, const StateVisitor& visitor);

// The changes after `after` and up to `last`, of which only the time or the revision counts.
struct ChangeRange {
  Target after = {.revision = Revision(0)};
  Target last = {};
};
struct ChangeVisitor {
  // `moment` says when the member that wrote the log first saw the revision. A change without an
  // exact time is visited if it may lie in the range.
  std::function<Status(const mvcc::Change& change, const Moment& moment)> change;
  // It gets the error of a log file that cannot be read. With success, the visit continues.
  std::function<Status(const Error& error)> unreadable = [](const Error& error) -> Status {
    return fail(error);
  };
};
// Visits the changes that the history's log has, in their order, also after gaps. Errors: those of
// `store` and of the visitor.
Status past_changes(Store& store, const History& history, const ChangeRange& range,
                    const ChangeVisitor& visitor);

}  // namespace etcd::archive
