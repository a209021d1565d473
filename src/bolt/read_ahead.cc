#include "bolt/read_ahead.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "bolt/bucket_state.h"
#include "bolt/cache_hints.h"

namespace etcd::bolt {

namespace {

// Few leaves are larger; a branch has one page.
constexpr std::uint64_t kLeafBytes = 32 << 10;

void ask_for(const Pages& pages, PageId first, std::uint64_t bytes) {
  if (first >= pages.high_water()) return;
  const std::string_view to_the_end = pages.raw(first, pages.high_water().value - first.value);
  give_hint(CacheHint::kWillRead, to_the_end.substr(0, bytes));
}

std::optional<PageId> child_of(const PageView& branch, std::string_view key) {
  const auto index = branch.count() > 0 ? branch.child_for(key) : std::nullopt;
  const auto child = index ? branch.branch_element(*index) : std::nullopt;
  return child ? std::optional(child->page) : std::nullopt;
}

}  // namespace

// Goes down level by level, so that the pages of each are read at once.
void read_ahead(const Bucket& bucket, std::span<const std::string_view> keys) {
  const BucketState& state = BucketState::of(bucket);
  const Pages& pages = state.context.base;
  const TreeRoot root = state.tree.root();
  if (!root.inline_page.empty() || keys.empty()) return;
  std::vector<PageId> at(keys.size(), root.page);
  for (std::uint32_t levels = state.tree.branch_levels().value_or(0); levels > 0; --levels) {
    PageId last(0);
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const auto branch = pages.find(at[i]);
      const auto child = branch && !branch->is_leaf() ? child_of(*branch, keys[i]) : std::nullopt;
      if (!child) return;
      at[i] = *child;
      if (*child != last) ask_for(pages, *child, levels == 1 ? kLeafBytes : pages.page_size());
      last = *child;
    }
  }
}

}  // namespace etcd::bolt
