// SpaceMetrics: what the largest prefixes of the key space take, and how much is written below
// them.
//
// A prefix is busy while it has 1 % of the stored bytes, or of the writes since the last update().
// SeriesNames has 50 places for busy prefixes. The three largest prefixes and the most written
// prefix can use 50 more. All others together are `other`. With auth enabled no prefix is named,
// since names of keys may be secret.
// Invariant: each write is counted once.
#pragma once

#include <string>

#include "api/context.h"
#include "api/series_names.h"
#include "base/metrics.h"
#include "mvcc/key_groups.h"
#include "mvcc/prefix_writes.h"

namespace etcd::api {

class SpaceMetrics {
 public:
  // Both must outlive it.
  SpaceMetrics(const Context& context, base::Metrics& metrics);

  // Looks at the newest state. One call at a time.
  void update();

 private:
  struct Shown {
    mvcc::KeyUsage usage;
    mvcc::WriteCount new_writes;
  };
  void name_busy_prefixes(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written);
  void show_all(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written);
  void show(const std::string& label, const Shown& shown);

  const Context& context_;
  base::Metrics& metrics_;
  SeriesNames names_;
};

}  // namespace etcd::api
