// SpaceMetrics: what the largest prefixes of the key space take, and how much is written below
// them.
//
// A prefix is busy while it has 1 % of the stored bytes, or of the writes since the last update().
// SeriesNames has 50 places for busy prefixes. The three largest prefixes and the most written
// prefix can use 50 more. A key counts for the longest such prefix, or else for `other`.
// Invariant: each write is counted once in each of the two registries.
#pragma once

#include <string>

#include "api/context.h"
#include "api/metrics/series_names.h"
#include "base/metrics.h"
#include "mvcc/key_groups.h"
#include "mvcc/prefix_writes.h"

namespace etcd::api {

class SpaceMetrics {
 public:
  struct Registries {
    base::Metrics& named;
    base::Metrics& unnamed;  // It gets only the totals, as `other`.
  };

  // All must outlive it.
  SpaceMetrics(const Context& context, const Registries& registries);

  // Looks at the newest state. One call at a time.
  void update();

 private:
  struct Shown {
    mvcc::KeyUsage usage;
    mvcc::WriteCount new_writes;
  };
  void name_busy_prefixes(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written);
  void show_all(const mvcc::IndexView& index, const mvcc::PrefixWrites::Counts& written);
  static void show(base::Metrics& metrics, const std::string& label, const Shown& shown);

  const Context& context_;
  const Registries registries_;
  SeriesNames names_;
};

}  // namespace etcd::api
