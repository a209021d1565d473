// ArchiveSharing: checks that this member sees the files that the archive's writer stores.
//
// A path in --archive-to may be a local folder on each host. Then each leader begins an archive of
// its own, and the hosts restore different states. The result is the metric
// `etcdpp_archive_shared`, which appears with the first result.
//
// Owner: the archive-work thread.
#pragma once

#include <atomic>
#include <chrono>
#include <string>

#include "archive/store.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"

namespace etcd::policy {

class ArchiveSharing {
 public:
  // The references must outlive it, and `metrics` must not be scraped after it is gone.
  ArchiveSharing(archive::Store& store, ClusterId cluster, base::Metrics& metrics,
                 base::Logger& log)
      : store_(store), cluster_(cluster), metrics_(metrics), log_(log) {}

  // `folder` has a copy of the db that another member has stored. Reads its description
  // if a look is due, and then blocks.
  void look_for(const std::string& folder, std::chrono::nanoseconds now);
  // Notes that only this member writes, so there are no other files to see.
  void note_only_writer() { set(true); }

 private:
  void set(bool is_shared);

  archive::Store& store_;
  const ClusterId cluster_;
  base::Metrics& metrics_;
  base::Logger& log_;
  std::string folder_;
  std::chrono::nanoseconds next_look_{};
  bool has_missed_ = false;  // The last look has failed.
  bool is_exported_ = false;
  std::atomic<bool> is_shared_ = true;
};

}  // namespace etcd::policy
