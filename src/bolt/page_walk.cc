#include "bolt/page_walk.h"

#include "bolt/bucket_value.h"

namespace etcd::bolt {

bool PageWalk::next() {
  if (next_) {
    const PageRef root = *next_;
    next_.reset();
    return enter(root);
  }
  while (!stack_.empty() && !damaged_) {
    Frame& frame = stack_.back();
    if (frame.visited == frame.page.count()) {
      stack_.pop_back();
      continue;
    }
    const auto to = target(frame);
    if (!to) return damaged(frame.id);
    ++frame.visited;
    if (to->page != PageId(0)) return enter(*to);
  }
  return false;
}

bool PageWalk::enter(PageRef ref) {
  const PageId id = ref.page;
  const auto page = pages_.find(ref);
  if (!page || stack_.size() == std::size_t{kMaxTreeDepth} * kMaxBucketDepth) return damaged(id);
  page_ = id;
  has_sum_ = ref.sum != kNoSum;
  count_ = page->bytes().size() / pages_.page_size();
  stack_.push_back({.id = id, .page = *page, .is_backward = is_backward_});
  return true;
}

std::optional<PageRef> PageWalk::target(const Frame& frame) const {
  const std::uint32_t index =
      frame.is_backward ? frame.page.count() - 1 - frame.visited : frame.visited;
  if (!frame.page.is_leaf()) {
    const auto element = frame.page.branch_element(index);
    if (!element || element->page == PageId(0)) return std::nullopt;
    return element->ref();
  }
  const auto element = frame.page.leaf_element(index);
  if (!element) return std::nullopt;
  if (!element->is_bucket()) return PageRef{};
  const auto root = bucket_target(element->value);
  return root ? std::optional(PageRef{*root, element->sum}) : std::nullopt;
}

bool PageWalk::damaged(PageId id) {
  damaged_ = id;
  return false;
}

Status PageWalk::status() const {
  if (damaged_) return fail(corrupt_page(*damaged_));
  return {};
}

}  // namespace etcd::bolt
