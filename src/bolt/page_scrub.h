// PageScrub: one pass over all pages in use, which it reads from the disk and not from the cache.
//
// Each step takes the newest version, so a pass holds no pages. It goes by keys: from a random leaf
// to the end of the db, and then from the beginning to that leaf. It leaves out the keys that are
// appended to a bucket after it has got there, so that it ends however fast the db grows.
// A page without a sum is only checked for its header.
//
// Owner: the db's writer, between transactions. A step blocks for the disk.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/rng.h"
#include "bolt/db.h"

namespace etcd::bolt {

class PageScrub {
 public:
  struct Slice {
    std::uint64_t bytes = 0;  // They were read from the disk.
    // Each error is kCorrupt, also for a page that cannot be read. The pass skips what lies below
    // such a page.
    std::vector<Error> damage;
  };
  // It is asked after each leaf, with the bytes of the slice so far.
  using IsEnough = std::function<bool(std::uint64_t bytes)>;

  PageScrub(const ReadTx& tx, base::Rng& rng);

  Slice step(Db& db, const IsEnough& is_enough);
  bool is_finished() const { return is_finished_; }

 private:
  class Step;
  struct Place {
    std::string bucket;
    std::string key;
  };

  Place start_;
  Place next_;
  std::optional<Place> last_;  // This was the last key of a bucket when the pass got there.
  bool has_read_root_ = false;
  bool has_wrapped_ = false;
  bool is_finished_ = false;
};

}  // namespace etcd::bolt
