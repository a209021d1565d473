// StreamCheck: compares the pages of a version with their sums in the order of the file.
//
// A page does not know its parent, so the check first gathers all sums from the branches. That
// takes 4 bytes of memory for each page. Owner: one thread. After an error it cannot continue.
#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "bolt/meta.h"
#include "bolt/page.h"

namespace etcd::bolt {

class StreamCheck {
 public:
  // `pages` must outlive the check.
  StreamCheck(const Pages& pages, const Meta& meta) : pages_(&pages), root_(meta.root_ref()) {}

  // Checks each page in use that begins before byte `end`, unless an earlier call has. The first
  // call reads all branches. Errors: kCorrupt.
  Status check_until(std::uint64_t end);

 private:
  Status gather();
  Status gather_tree(PageRef root);
  Status gather_below(PageRef ref, std::uint32_t depth, std::uint32_t& leaf_depth);
  Status note(PageRef ref);
  Status check_page(PageRef ref);

  const Pages* pages_;
  PageRef root_;
  std::vector<PageSum> sums_;      // It has one for each page, and is empty before the first call.
  std::vector<bool> is_gathered_;  // It marks the branches that were read.
  PageId next_{2};
};

}  // namespace etcd::bolt
