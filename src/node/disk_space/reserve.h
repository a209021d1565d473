// Reserve: a file that only holds space, so that other programs cannot take all of the volume.
//
// Owner: LocalNode. Any thread may call it, and each call blocks for the disk. Errors only leave
// the reserve smaller or larger than it should be.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <utility>

#include "base/file.h"
#include "base/result.h"
#include "bolt/db.h"

namespace etcd::node {

inline bool lacks_space(const Status& status) {
  return !status && status.error().code == Errc::kNoSpace;
}

// True if a commit has failed in a way that leaves the db usable, and that may end by itself.
inline bool only_lacks_space(const Status& committed, const bolt::Db& db) {
  return lacks_space(committed) && db.is_writable();
}

class Reserve {
 public:
  // `files` must outlive the object. The file of an earlier run counts.
  Reserve(base::FileSystem& files, std::string path);

  std::int64_t bytes() const;
  void grow_to(std::int64_t bytes);
  void release_all();
  // While `outcome` is a lack of space, releases a growing part of the reserve and calls `attempt`
  // again. Another program may take whatever is released and not used.
  Status retry(Status outcome, const std::function<Status()>& attempt);

 private:
  bool release(std::int64_t bytes);

  base::FileSystem& files_;
  std::string path_;
  mutable std::mutex mutex_;
  std::int64_t bytes_;
};

}  // namespace etcd::node
