// What a Db is made of; for db.cc and the commit.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bolt/db.h"
#include "bolt/freelist.h"
#include "bolt/reachable.h"
#include "bolt/version.h"

namespace etcd::bolt {

// The search holds its version: until it ends, no page of that is written again.
struct FreePageSearch {
  explicit FreePageSearch(std::shared_ptr<const Version> searched)
      : version(std::move(searched)), reachable(version->pages(), version->meta()) {}

  std::shared_ptr<const Version> version;
  ReachableSearch reachable;
};

struct Db::State {
  static State& of(Db& db) { return *db.state_; }

  // Constant after open.
  Options options;
  std::string path;

  // The newest version, the store of the next one, and those that had no room for it. The mutex is
  // held only to copy or to exchange pointers.
  mutable std::mutex mutex;
  std::shared_ptr<const Version> newest;
  std::shared_ptr<const Store> store;
  std::vector<std::shared_ptr<const Store>> outgrown;

  // The writer's.
  std::optional<FreeList> freelist;
  std::unique_ptr<FreePageSearch> search;  // for pages that the list lacks; none once it has all
  std::uint64_t file_size = 0;
  std::optional<std::uint64_t> needed_bytes;  // of the file, as of the last commit
  std::uint32_t small_growths = 0;  // left before the file grows by a whole step again
  // The search has found so many pages without a sum, and commits have dealt with so many of them.
  std::uint64_t found_unsummed_pages = 0;
  std::uint64_t summed_pages = 0;
  bool writing = false;
  // The newest version's meta page is on the disk for sure. Of one that was found at open only its pages are.
  bool newest_is_durable = false;
  std::shared_ptr<const Version> before_group;  // See bolt/commit_group.h.
  std::optional<Error> broken;  // why nothing can be written any more

  std::atomic<std::uint64_t> size_bytes{0};
  std::atomic<std::uint64_t> in_use_bytes{0};
  std::atomic<std::uint64_t> unsummed_bytes{0};

  bool knows_free_pages() const { return freelist && !search; }
  std::shared_ptr<const Version> newest_version() const {
    const std::lock_guard lock(mutex);
    return newest;
  }
  // Gives the list the free pages that the search has found. Returns `outcome`.
  Status end_search(const Status& outcome);
  void publish(std::shared_ptr<const Version> version);
  // Maps the file anew if the mapping has no room for `size` bytes. Readers keep the mapping that
  // they have. Errors: kNoSpace if there is no address space for that, with everything as before.
  Status make_room(std::uint64_t size);
  // To how many bytes the file is cut, if `needed` must stay; file_size if it is not.
  std::uint64_t size_after_cut(std::uint64_t needed) const;
  // See Db::spare_bytes() and Db::cut_file().
  std::uint64_t spare_bytes() const;
  void cut_file(std::uint64_t most);
  // Unmaps what no reader uses any more: here, since that takes a while for a large file.
  void release_outgrown();
  // Sets the sizes that others may ask for from the newest version and the free list.
  void update_sizes();
};

}  // namespace etcd::bolt
