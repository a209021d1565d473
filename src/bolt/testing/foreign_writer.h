// Finds the pages of a db for a test that damages them, or that plays a writer without sums.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "bolt/meta.h"
#include "bolt/page.h"
#include "bolt/page_walk.h"

namespace etcd::bolt {

struct UsedPage {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;  // It includes the overflow pages.
  bool has_sum = false;
};

// Returns whether both meta pages are valid, and the file is as long as they say.
inline bool is_whole(std::string_view file) {
  const auto first = parse_meta(file);
  if (!first || file.size() < std::size_t{2} * first->page_size) return false;
  const auto second = parse_meta(file.substr(first->page_size));
  return second &&
         std::max(first->high_water, second->high_water).value * first->page_size <= file.size();
}

// The functions below need a file that is whole.
inline Meta newest_meta_of(std::string_view file) {
  const Meta first = parse_meta(file).value();
  const Meta second = parse_meta(file.substr(first.page_size)).value();
  return second.txid > first.txid ? second : first;
}

// Returns the pages of the newest version, parents first. It stops at the first damaged page.
inline std::vector<UsedPage> used_pages(std::string_view file) {
  const Meta meta = newest_meta_of(file);
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the meta has the size.
  const Pages pages(file.data(), meta.page_size, meta.high_water);
  std::vector<UsedPage> used;
  for (PageWalk walk(pages, meta.root_ref()); walk.next();) {
    used.push_back(
        {walk.page().value * meta.page_size, walk.count() * meta.page_size, walk.has_sum()});
  }
  return used;
}

// Rewrites a page as bbolt writes it: the keys follow the elements without a gap.
inline void drop_gap(std::string& file, const UsedPage& used) {
  const PageView page =
      PageView::parse(std::string_view(file).substr(used.offset, used.size)).value();
  if (!page.has_sums()) return;
  const auto gap = static_cast<std::uint32_t>(sums_bytes(page.count()));
  std::string bytes(page.bytes());
  for (std::size_t i = 0; i < page.count(); ++i) {
    char* position = &bytes[kPageHeaderBytes + i * kElementBytes + (page.is_leaf() ? 4 : 0)];
    store(position, load<std::uint32_t>(position) - gap);
  }
  bytes.erase(kPageHeaderBytes + std::size_t{page.count()} * kElementBytes, gap).append(gap, '\0');
  file.replace(used.offset, used.size, bytes);
}

// Leaves the first `count` pages of used_pages() without sums, as if Go's etcd had written them.
// The older meta page gets the same version, since its own pages may have changed.
inline void drop_sums(std::string& file, std::size_t count = ~std::size_t{0}) {
  const std::vector<UsedPage> used = used_pages(file);
  for (std::size_t i = 0; i < used.size() && i < count; ++i) drop_gap(file, used[i]);
  Meta meta = newest_meta_of(file);
  meta.root_sum = kNoSum;
  for (int i = 0; i < 2; ++i, --meta.txid) {
    const PageId slot = meta_slot(meta.txid);
    file.replace(slot.value * meta.page_size, meta.page_size, meta_page(slot, meta));
  }
}

}  // namespace etcd::bolt
