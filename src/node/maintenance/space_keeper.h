// SpaceKeeper: when pages of the db file move to its beginning, so that its end can be cut off.
//
// Moving begins once more than a fifth of the bytes in use, and `spare_bytes` on top, are free, and
// ends at a tenth. Close to the quota it begins without the spare bytes. It rests while readers of
// old versions hold many pages: each page that moves then takes the room of two. It also rests when
// the whole db has been searched and no page found a place, as happens with large records.
//
// A large file is cleared from its end, an eighth with each search through the db: so it shrinks
// all the while, and not only when the last page has moved. Where a moved page takes new space, a
// search clears only as much as the disk can spare.
//
// Owner: the flush stage. Pure.
#pragma once

#include <cstdint>
#include <optional>

namespace etcd::node {

class SpaceKeeper {
 public:
  static constexpr std::uint64_t kAnyBytes = INT64_MAX;
  struct Options {
    std::uint64_t spare_bytes = std::uint64_t{64} << 20;
    std::uint64_t quota_bytes = 0;  // 0: none
    bool moves_pages = true;        // ETCDPP_MOVE_PAGES
  };
  struct Look {
    std::int64_t now_ns = 0;
    std::uint64_t size = 0;      // bytes of the db, with free pages
    std::uint64_t in_use = 0;    // without
    std::uint64_t awaiting = 0;  // not in use, but held by readers of old versions
  };

  struct Disk {
    bool is_low = false;  // A disk that is nearly full counts like a quota that is nearly reached.
    std::uint64_t movable_bytes = kAnyBytes;  // So many may move before the file is truncated.
  };

  explicit SpaceKeeper(const Options& options) : options_(options) {}

  // Pages that lie behind so many bytes of the file move with the next commit; nothing if none do.
  std::optional<std::uint64_t> cut(const Look& look);
  bool is_moving() const { return is_moving_; }
  void set_disk(const Disk& disk) { disk_ = disk; }
  std::uint64_t movable_bytes() const { return disk_.movable_bytes; }
  bool moves_take_space() const { return disk_.movable_bytes != kAnyBytes; }
  // A file of this size is close to the quota.
  bool is_nearly_full(std::uint64_t size) const {
    return disk_.is_low || (options_.quota_bytes > 0 && size >= options_.quota_bytes / 10 * 9);
  }
  // That commit has looked through a part of the db, or the last part of it, and found some pages.
  void searched(std::uint64_t found, bool to_the_end, std::int64_t now_ns);

 private:
  void advance_front(std::uint64_t from);

  Options options_;
  Disk disk_;
  bool is_moving_ = false;
  std::uint64_t stretch_ = 0;  // bytes of the file that one search clears, if the disk allows
  std::uint64_t front_ = 0;    // this search leaves the pages before it alone
  bool is_last_stretch_ = false;
  std::uint64_t found_ = 0;  // since the search began at the beginning of the db
  std::int64_t rests_until_ns_ = 0;
};

}  // namespace etcd::node
