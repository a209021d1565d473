// RangePrinter: prints a RangeResponse in the format of --write-out. It takes one key at a time, so
// that a large range is never in memory as a whole.
//
// Call begin(), print() for each key, then end(). Owner: one command.
#pragma once

#include <string>

#include "client/messages.h"
#include "ctl/session.h"

namespace etcd::ctl {

class RangePrinter {
 public:
  explicit RangePrinter(const Session& session, bool values_only = false)
      : session_(session), values_only_(values_only) {}

  // Prints the header of `first`. Its count must be that of the whole range.
  void begin(const client::RangeResponse& first);
  void print(const client::KeyValue& kv);
  void end(bool more);

 private:
  void begin_json(const client::RangeResponse& head);
  void end_json(const client::RangeResponse& tail);

  const Session& session_;
  const bool values_only_;
  std::int64_t count_ = 0;
  std::string json_separator_;  // before the next member of the object
  bool has_keys_ = false;
};

void print_range(const Session& session, const client::RangeResponse& response);

}  // namespace etcd::ctl
