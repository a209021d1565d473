// RemovedFiles: gives the space of files that have lost their names back to the disk, in slices
// within the budget.
//
// A file system frees all blocks of such a file when the file is closed. A disk that is told of
// free blocks (the mount option `discard`) then holds up the WAL's syncs: for half a millisecond
// for each megabyte.
//
// Owner: one thread. The destructor frees the remainder at once.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "node/maintenance/io_budget.h"

namespace etcd::node {

class RemovedFiles {
 public:
  static constexpr std::int64_t kAllFreed = std::numeric_limits<std::int64_t>::max();

  RemovedFiles(IoBudget& budget, base::Clock& clock) : throttle_(budget), clock_(clock) {}

  // The removal of `file` must be durable, or a crash could bring it back with a part missing. All
  // space is free after `within_ns`: the slices grow if that takes it. A file that another program
  // can still read is closed, and stays whole.
  void add(std::unique_ptr<base::File> file, std::int64_t within_ns);
  void free_all() { files_.clear(); }
  // Frees a slice if one is due, and blocks for the disk. Returns when to step again, or kAllFreed.
  std::int64_t step();

 private:
  struct Removed {
    std::unique_ptr<base::File> file;
    std::uint64_t size;
  };

  std::uint64_t bytes_left() const;

  Throttle throttle_;
  base::Clock& clock_;
  std::vector<Removed> files_;
  std::int64_t deadline_ns_ = 0;
  double bytes_per_ns_ = 0;  // the slowest pace that meets the deadline
};

}  // namespace etcd::node
