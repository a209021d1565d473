#include "node/maintenance/spare_log.h"

#include "wal/segment.h"

namespace etcd::node {

bool make_room(const Status& failed, base::FileSystem& files, const std::string& wal_folder,
               base::Logger& logger) {
  if (failed || failed.error().code != Errc::kNoSpace || wal_folder.empty()) return false;
  const auto removed = wal::purge_segments(files, wal_folder, 1);
  if (removed && !removed->empty()) {
    logger.warn(
        "removed old WAL segments, since the disk is full",
        {{"dir", wal_folder}, {"segments", removed->size()}, base::LogField(failed.error())});
  }
  return true;
}

}  // namespace etcd::node
