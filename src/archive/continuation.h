// Finds the place in an archive where a member's next chain begins.
//
// A member continues only what is provably its cluster's own: the writer of a chain is known to it,
// or the chain belongs to a known history and its last changes are in the member's db.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/known_writers.h"
#include "archive/store.h"
#include "base/result.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

struct Continuation {
  // Whether a chain is ahead of the db, which may still catch up with it.
  enum class Ahead : std::uint8_t { kNone, kMaybeOwn, kOwn };

  Origin origin = {};         // With kLog, the db has all changes since.
  std::uint64_t history = 0;  // It is set if there is an origin, and so is `archived`.
  Reach archived = {};
  std::optional<Base> base = {};  // With kLog, the log leads from this base to the origin.
  std::uint64_t log_bytes = 0;    // The log after that base has this size.
  std::string reason = {};        // It says why there is no base.
  bool is_vouched = false;  // If not, only the keys at the origin are known to be those of the db.
  Ahead ahead = Ahead::kNone;
  std::vector<WriterId> contradicted = {};  // The db lacks what these were thought to vouch for.
};

// `catalog` has the chains with the member's cluster id. Reads some of their last log files.
// Errors: those of `store` and of the db; damage in the archive is no error.
Result<Continuation> find_continuation(Store& store, const std::vector<Chain>& catalog,
                                       const bolt::ReadTx& db, const KnownWriters& writers);

}  // namespace etcd::archive
