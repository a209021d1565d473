#include "bolt/reachable.h"

#include <algorithm>
#include <string>
#include <utility>

#include "bolt/stored_freelist.h"
#include "bolt/whole_reading.h"

namespace etcd::bolt {

Result<bool> ReachableSearch::step(std::uint64_t pages) {
  if (!std::exchange(has_begun_, true)) {
    TRY_ASSIGN(const auto list, stored_freelist(pages_, meta_));
    if (list) found_.insert(list->page, list->pages);
  }
  for (; pages > 0; --pages) {
    if (!walk_.next()) {
      TRY(walk_.status());
      return true;
    }
    if (!found_.insert(walk_.page(), walk_.count())) return fail(page_used_twice(walk_.page()));
    if (!walk_.has_sum()) unsummed_ += walk_.count();
  }
  return false;
}

// A received db was written from its beginning, and its index will be built from there. If it is
// larger than the memory, a walk from the end finds more of it in the cache, and leaves more there.
Status ReachableSearch::finish() {
  walk_.go_backward();
  WholeReading reading(pages_, WholeReading::Way::kBackward);
  for (;;) {
    TRY_ASSIGN(const bool has_all, step(1));
    if (has_all) return {};
    reading.reach(pages_.raw(walk_.page(), 0).data());
  }
}

PageSet ReachableSearch::others() const {
  PageSet others;
  const PageId high_water = meta_.high_water;
  for (PageId page = found_.next_absent(PageId(2)); page < high_water;) {
    const PageId end = std::min(found_.next(page).value_or(high_water), high_water);
    others.insert(page, end.value - page.value);
    page = found_.next_absent(end);
  }
  return others;
}

Error page_used_twice(PageId page) {
  return Error{Errc::kCorrupt, "db: page " + std::to_string(page.value) + " is in use twice"};
}

Result<PageSet> reachable_pages(const Pages& pages, const Meta& meta) {
  ReachableSearch search(pages, meta);
  TRY(search.finish());
  return search.take();
}

}  // namespace etcd::bolt
