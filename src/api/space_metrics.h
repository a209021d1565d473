// SpaceMetrics: what the largest prefixes of the key space take, and how much is written below
// them.
//
// A prefix gets series of its own once it has 1 % of the bytes, or of the writes, and keeps them
// while the process runs; there are 50 at most. The three largest prefixes get series in any case,
// until there are 100. All others together are `other`. With auth enabled no prefix is
// named, since names of keys may be secret.
#pragma once

#include <map>
#include <string>

#include "api/context.h"
#include "base/metrics.h"
#include "mvcc/key_groups.h"
#include "mvcc/prefix_writes.h"

namespace etcd::api {

class SpaceMetrics {
 public:
  // Both must outlive it.
  SpaceMetrics(const Context& context, base::Metrics& metrics)
      : context_(context), metrics_(metrics) {}

  // Looks at the newest state. One call at a time.
  void update();

 private:
  struct Shown {
    mvcc::KeyUsage usage;
    mvcc::WriteCount writes;   // until now
    mvcc::WriteCount counted;  // that the counters have
  };
  void drop_names();
  void name_large_ones(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written);
  // Does nothing if `most` prefixes have names.
  void name_prefix(const std::string& prefix, std::size_t most);
  void sum_up(const mvcc::KeyGroups& found, const mvcc::PrefixWrites::Counts& written);
  void show(const std::string& label, Shown& shown);

  const Context& context_;
  base::Metrics& metrics_;
  std::map<std::string, Shown> named_;  // by prefix
  Shown others_;
};

}  // namespace etcd::api
