#include "bolt/stream_check.h"

#include "bolt/bucket_value.h"
#include "bolt/cursor.h"
#include "bolt/page_walk.h"
#include "bolt/reachable.h"

namespace etcd::bolt {

Status StreamCheck::check_until(std::uint64_t end) {
  if (sums_.empty()) TRY(gather());
  for (; next_.value < sums_.size() && next_.value * pages_->page_size() < end;
       next_ = next_.next()) {
    if (sums_[next_.value] != kNoSum) TRY(check_page({next_, sums_[next_.value]}));
  }
  return {};
}

Status StreamCheck::gather() {
  sums_.resize(pages_->high_water().value, kNoSum);
  is_gathered_.resize(sums_.size());
  TRY(gather_tree(root_));
  Cursor buckets(*pages_, {.page = root_.page, .sum = root_.sum});
  for (buckets.first(); buckets.valid(); buckets.next()) {
    if (!buckets.is_bucket()) continue;
    const auto root = bucket_target(buckets.value());
    if (!root) return fail(Errc::kCorrupt, "db: the header of a bucket is damaged");
    if (*root != PageId(0)) TRY(gather_tree({*root, buckets.element().sum}));
  }
  return buckets.status();
}

Status StreamCheck::gather_tree(PageRef root) {
  std::uint32_t leaf_depth = kMaxTreeDepth;
  return gather_below(root, 0, leaf_depth);
}

// All leaves of a tree are at one depth, so only the first one is read. Recursion is at most
// kMaxTreeDepth deep.
Status StreamCheck::gather_below(PageRef ref, std::uint32_t depth, std::uint32_t& leaf_depth) {
  TRY(note(ref));
  if (depth == leaf_depth) return {};
  const auto page = pages_->find(ref);
  if (!page) return fail(corrupt_page(ref.page));
  if (page->is_leaf()) {
    leaf_depth = depth;
    return {};
  }
  if (is_gathered_[ref.page.value]) return fail(page_used_twice(ref.page));
  is_gathered_[ref.page.value] = true;
  for (std::uint32_t i = 0; i < page->count(); ++i) {
    const auto child = page->branch_element(i);
    if (!child) return fail(corrupt_page(ref.page));
    TRY(gather_below(child->ref(), depth + 1, leaf_depth));
  }
  return {};
}

Status StreamCheck::note(PageRef ref) {
  if (ref.page.value < 2 || ref.page >= pages_->high_water()) return fail(corrupt_page(ref.page));
  sums_[ref.page.value] = ref.sum;
  return {};
}

// Buckets in buckets show only here, since gather() reads no leaves. They are checked at once.
Status StreamCheck::check_page(PageRef ref) {
  const auto page = pages_->find(ref);
  if (!page) return fail(corrupt_page(ref.page));
  if (!page->is_leaf() || !page->has_sums()) return {};
  for (std::uint32_t i = 0; i < page->count(); ++i) {
    const auto element = page->leaf_element(i);
    if (!element || element->sum == kNoSum) continue;
    const auto root = bucket_target(element->value);
    if (!root) return fail(corrupt_page(ref.page));
    if (*root == PageId(0)) continue;  // An inline bucket has no page that a sum could describe.
    if (root->value < sums_.size() && sums_[root->value] == element->sum) continue;
    PageSet seen;
    PageWalk walk(*pages_, {*root, element->sum});
    while (walk.next()) {
      if (!seen.insert(walk.page())) return fail(page_used_twice(walk.page()));
    }
    TRY(walk.status());
  }
  return {};
}

}  // namespace etcd::bolt
