#include "member/sparse_files.h"

#include <string>

#include "base/holes.h"
#include "wal/segment.h"

namespace etcd::member {

void allocate_sparse_files(base::FileSystem& files, const datadir::Paths& paths,
                           base::Logger& logger) {
  const auto allocate = [&](const std::string& path) {
    if (const Status allocated = base::allocate_holes(path); !allocated) {
      logger.warn("failed to allocate a sparse file; the member may exit if the disk fills",
                  {base::LogField(allocated.error())});
    }
  };
  allocate(paths.db);
  if (const auto segments = wal::list_segments(files, paths.wal); segments && !segments->empty())
    allocate(base::join_path(paths.wal, segments->back().text()));
}

}  // namespace etcd::member
