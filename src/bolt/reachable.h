// Which pages a version of the db uses.
#pragma once

#include <cstdint>
#include <utility>

#include "base/result.h"
#include "bolt/meta.h"
#include "bolt/page.h"
#include "bolt/page_set.h"
#include "bolt/page_walk.h"

namespace etcd::bolt {

// Finds the pages of all buckets and of a stored free list, in pieces; the two meta pages are not
// among them. Owner: one thread. After an error it can't go on.
class ReachableSearch {
 public:
  // `pages` must outlive the search.
  ReachableSearch(const Pages& pages, const Meta& meta)
      : pages_(pages), meta_(meta), walk_(pages, meta.root_ref()) {}

  // Visits so many more pages; true once it has found all. Errors: kCorrupt, also if a page is used
  // twice.
  Result<bool> step(std::uint64_t pages);
  // Visits all pages that are left, as fast as the disk can. Errors: as step().
  Status finish();
  PageSet take() { return std::move(found_); }
  // The pages that the version does not use.
  PageSet others() const;
  // Returns how many of the pages that were visited have no sum.
  std::uint64_t unsummed() const { return unsummed_; }

 private:
  const Pages& pages_;
  Meta meta_;
  PageWalk walk_;
  bool has_begun_ = false;
  PageSet found_;
  std::uint64_t unsummed_ = 0;
};

// The same at once.
Result<PageSet> reachable_pages(const Pages& pages, const Meta& meta);

// kCorrupt, naming the page.
Error page_used_twice(PageId page);

}  // namespace etcd::bolt
