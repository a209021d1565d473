// How pages move from the end of the file into free places nearer to its beginning, and how pages
// get their sums. For both, a transaction finds the pages and writes the branches above them anew.
#include <algorithm>

#include "base/plant.h"
#include "bolt/bucket_state.h"
#include "bolt/tree.h"
#include "bolt/write_tx.h"

namespace etcd::bolt {

namespace {

// Branch pages that one transaction looks through: each has the numbers of some hundred pages.
constexpr std::uint64_t kBranchesAtOnce = 256;

// Searches the buckets at top level from `place` on, and then the root bucket.
Result<std::uint64_t> search_buckets(BucketState& root, PageSearch search, SinkPlace& place) {
  Cursor cursor = root.handle.cursor();
  for (cursor.seek(place.bucket); cursor.valid(); cursor.next()) {
    if (!cursor.is_bucket()) continue;
    TRY_ASSIGN(BucketState* const bucket, root.open(cursor.key()));
    if (bucket == nullptr) return fail(Errc::kCorrupt, "db: the buckets are out of order");
    search.key = cursor.key() == place.bucket ? place.key : std::string();
    TRY(bucket->tree.search(search));
    if (!search.stopped) continue;
    place = {.bucket = std::string(cursor.key()), .key = std::move(search.key)};
    return search.found;
  }
  TRY(cursor.status());
  place = {};
  search.key.clear();
  TRY(root.tree.search(search));
  return search.found;
}

PageSearch search_for(PageSearch::Goal goal, std::uint64_t pages) {
  return {.goal = goal, .key = {}, .pages_left = pages, .branches_left = kBranchesAtOnce};
}

}  // namespace

Result<std::uint64_t> WriteTx::sink(std::uint64_t cut_bytes, std::uint64_t pages,
                                    SinkPlace& place) {
  const std::uint32_t page_size = state_->base->meta().page_size;
  state_->space.begin_sinking(PageId((cut_bytes + page_size - 1) / page_size), pages);
  return search_buckets(state_->root, search_for(PageSearch::Goal::kSink, pages), place);
}

Result<std::uint64_t> WriteTx::add_sums(std::uint64_t pages, SinkPlace& place) {
  return search_buckets(state_->root, search_for(PageSearch::Goal::kAddSums, pages), place);
}

Status Tree::search(PageSearch& search) {
  if (!root_.inline_page.empty()) return {};
  const auto page = context_.base.find(root_.ref());
  if (!page) return fail(corrupt_page(root_.page));
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  const bool is_wanted =
      search.goal == PageSearch::Goal::kAddSums
          ? root_.sum == kNoSum
          : context_.space.is_behind_cut(root_.page) && context_.space.can_sink(count);
  if (!root_node_ && is_wanted) {
    TRY(load_root());
    search.found += count;
  }
  TRY_ASSIGN(const std::uint32_t levels, branch_levels());
  return levels == 0 ? Status() : search_below(root_.ref(), levels, search);
}

// All leaves of a tree are at one level.
Result<std::uint32_t> Tree::branch_levels() const {
  PageId id = root_.page;
  for (std::uint32_t levels = 0; levels < kMaxTreeDepth; ++levels) {
    const auto page = context_.base.find(id);
    if (!page) return fail(corrupt_page(id));
    if (page->is_leaf()) return levels;
    const auto first = page->count() > 0 ? page->branch_element(0) : std::nullopt;
    if (!first) return fail(corrupt_page(id));
    id = first->page;
  }
  return fail(corrupt_page(id));
}

// Recursion is as deep as the tree is high, at most kMaxTreeDepth.
Status Tree::search_below(PageRef ref, std::uint32_t levels, PageSearch& search) {
  const PageId id = ref.page;
  const auto branch = context_.base.find(ref);
  const auto first = branch && !branch->is_leaf() && branch->count() > 0
                         ? branch->child_for(search.key)
                         : std::nullopt;
  if (!first) return fail(corrupt_page(id));
  search.branches_left -= std::min<std::uint64_t>(search.branches_left, 1);
  for (std::uint32_t i = *first; i < branch->count(); ++i) {
    const auto child = branch->branch_element(i);
    if (!child) return fail(corrupt_page(id));
    if (search.pages_left == 0 || search.branches_left == 0) {
      search.key = child->key;
      search.stopped = true;
    } else {
      TRY(search.goal == PageSearch::Goal::kSink ? sink_if_possible(*child, search)
                                                 : add_sum_if_missing(*child, search));
      if (levels > 1) TRY(search_below(child->ref(), levels - 1, search));
    }
    if (search.stopped) return {};
  }
  return {};
}

Status Tree::sink_if_possible(const BranchElement& child, PageSearch& search) {
  if (!context_.space.is_behind_cut(child.page)) return {};
  const auto page = context_.base.find(child.page);
  if (!page) return fail(corrupt_page(child.page));
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  if (!context_.space.can_sink(count)) return {};
  search.pages_left -= std::min(search.pages_left, count);
  search.found += count;
  TRY(load_above(child));
  return {};
}

// The page is parsed first, so that damage which shows without a sum does not get one.
Status Tree::add_sum_if_missing(const BranchElement& child, PageSearch& search) {
  if (child.sum != kNoSum) return {};
  const auto page = context_.base.find(child.page);
  if (!page) return fail(corrupt_page(child.page));
  TRY(load_node(*page, child.page));
  TRY_ASSIGN(BranchItem* const item, load_above(child));
  if (item == nullptr || item->sum != kNoSum) return {};
  item->sum = page_sum(page->bytes());
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  context_.summed_pages += count;
  search.pages_left -= std::min(search.pages_left, count);
  search.found += count;
  return {};
}

// What has changed below the page's place in this transaction is in memory already.
Result<BranchItem*> Tree::load_above(const BranchElement& wanted) {
  if (!root_node_) TRY(load_root());
  Node* node = root_node_.get();
  while (!node->is_leaf) {
    BranchItem& child = node->children[node->child_for(wanted.key)];
    if (!child.node && child.page == wanted.page) return &child;
    if (!child.node) TRY(load_child(child));
    node = child.node.get();
  }
  return nullptr;
}

// The page keeps its sum. It is checked first, since its header says which pages become free.
Status Tree::move_page(BranchItem& child, DirtyPages& out) {
  if (!context_.space.is_behind_cut(child.page) || !context_.space.can_sink(1)) return {};
  const auto page =
      context_.base.find(PLANTED(moves_a_page_unchecked) ? PageRef{child.page} : child.ref());
  if (!page) return fail(corrupt_page(child.page));
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  const auto place = context_.space.sink(child.page, count);
  if (!place) return {};
  out.add_moved(*place, page->bytes());
  child.page = *place;
  if (PLANTED(moves_a_page_unchecked)) child.sum = page_sum(page->bytes());
  return {};
}

}  // namespace etcd::bolt
