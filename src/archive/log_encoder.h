// Makes deltas of the log: from what the state machine hands out, and from a db.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "apply/delta.h"
#include "archive/catalog.h"
#include "archive/log_format.h"
#include "base/result.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

// A delta for write_delta(). Its views point into the source, which must outlive the piece.
struct Piece {
  Delta delta = {};
  Revision revision = {};    // The newest revision at the delta's end.
  std::int64_t time_ms = 0;  // This is the time of its last moment.
  std::unique_ptr<const std::string> storage_version = {};  // A write of `delta` points here.
};

// Collects what a running state machine has applied. `moment` needs no revision. Errors: kCorrupt.
Result<Piece> live_piece(const apply::Delta& live, Moment moment, ChainId chain);

// The way from an archived state to that of `db`, with all that the buckets beside `key` hold.
// `moments` are this member's of that time, the last one of the db. Errors: kCorrupt; kUnsupported
// if it is larger than `max_bytes`.
struct CatchUp {
  const bolt::ReadTx& db;
  Reach archived;
  std::vector<Moment> moments;
  std::size_t max_bytes = 0;
  ChainId chain = 0;
};
Result<Piece> catch_up_piece(const CatchUp& catch_up);

}  // namespace etcd::archive
