// PageWalk: visits every page of a tree, and of the buckets inside it, parents before children.
// It checks each page against its sum.
//
// Follows what pages say about other pages and nothing else: keys are not looked at. The caller
// must stop the walk when it meets a page twice; a walk over such pages would not end. Owner: one
// thread. Errors: kCorrupt in status().
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/result.h"
#include "bolt/page.h"

namespace etcd::bolt {

class PageWalk {
 public:
  // `pages` must outlive the walk.
  PageWalk(const Pages& pages, PageRef root) : pages_(pages), next_(root) {}

  // Moves to the next page; false at the end, or on damage.
  bool next();
  // The children of each page that is entered from now on are visited from the last to the first.
  void go_backward() { is_backward_ = true; }
  // The page and its overflow pages.
  PageId page() const { return page_; }
  std::uint64_t count() const { return count_; }
  bool has_sum() const { return has_sum_; }
  Status status() const;

 private:
  struct Frame {
    PageId id;
    PageView page;
    bool is_backward;
    std::uint32_t visited = 0;  // elements
  };

  bool enter(PageRef ref);
  // The page that the next element leads to; PageId(0) if it leads nowhere, nothing on damage.
  std::optional<PageRef> target(const Frame& frame) const;
  bool damaged(PageId id);

  const Pages& pages_;
  std::optional<PageRef> next_;
  std::vector<Frame> stack_;
  PageId page_;
  std::uint64_t count_ = 0;
  std::optional<PageId> damaged_;
  bool is_backward_ = false;
  bool has_sum_ = false;
};

}  // namespace etcd::bolt
