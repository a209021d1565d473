// How pages move from the end of the file into free places nearer to its beginning: with the commit
// of a transaction, which writes them there and the branches above them anew.
#include <algorithm>

#include "bolt/bucket_state.h"
#include "bolt/tree.h"
#include "bolt/write_tx.h"

namespace etcd::bolt {

namespace {

// Branch pages that one transaction looks through: each has the numbers of some hundred pages.
constexpr std::uint64_t kBranchesAtOnce = 256;

}  // namespace

Result<std::uint64_t> WriteTx::sink(std::uint64_t cut_bytes, std::uint64_t pages,
                                    SinkPlace& place) {
  const std::uint32_t page_size = state_->base->meta().page_size;
  state_->space.begin_sinking(PageId((cut_bytes + page_size - 1) / page_size), pages);
  SinkSearch search{.key = {}, .pages_left = pages, .branches_left = kBranchesAtOnce};
  BucketState& root = state_->root;
  Cursor cursor = root.handle.cursor();
  for (cursor.seek(place.bucket); cursor.valid(); cursor.next()) {
    if (!cursor.is_bucket()) continue;
    TRY_ASSIGN(BucketState* const bucket, root.open(cursor.key()));
    search.key = cursor.key() == place.bucket ? place.key : std::string();
    TRY(bucket->tree.sink(search));
    if (!search.stopped) continue;
    place = {.bucket = std::string(cursor.key()), .key = std::move(search.key)};
    return search.found;
  }
  TRY(cursor.status());
  place = {};
  search.key.clear();
  TRY(root.tree.sink(search));
  return search.found;
}

Status Tree::sink(SinkSearch& search) {
  if (!root_.inline_page.empty()) return {};
  const auto page = context_.base.find(root_.page);
  if (!page) return fail(corrupt_page(root_.page));
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  if (!root_node_ && context_.space.is_behind_cut(root_.page) && context_.space.can_sink(count)) {
    TRY(load_root());
    search.found += count;
  }
  TRY_ASSIGN(const std::uint32_t levels, branch_levels());
  return levels == 0 ? Status() : sink_below(root_.page, levels, search);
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
Status Tree::sink_below(PageId id, std::uint32_t levels, SinkSearch& search) {
  const auto branch = context_.base.find(id);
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
      TRY(look_at(*child, search));
      if (levels > 1) TRY(sink_below(child->page, levels - 1, search));
    }
    if (search.stopped) return {};
  }
  return {};
}

Status Tree::look_at(const BranchElement& child, SinkSearch& search) {
  if (!context_.space.is_behind_cut(child.page)) return {};
  const auto page = context_.base.find(child.page);
  if (!page) return fail(corrupt_page(child.page));
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  if (!context_.space.can_sink(count)) return {};
  search.pages_left -= std::min(search.pages_left, count);
  search.found += count;
  return load_above(child);
}

// What has changed below the page's place in this transaction is in memory already.
Status Tree::load_above(const BranchElement& wanted) {
  if (!root_node_) TRY(load_root());
  Node* node = root_node_.get();
  while (!node->is_leaf) {
    BranchItem& child = node->children[node->child_for(wanted.key)];
    if (!child.node && child.page == wanted.page) return {};
    if (!child.node) TRY(load_child(child));
    node = child.node.get();
  }
  return {};
}

void Tree::move_page(BranchItem& child, DirtyPages& out) {
  if (!context_.space.is_behind_cut(child.page)) return;
  const auto page = context_.base.find(child.page);
  if (!page) return;
  const std::uint64_t count = page->bytes().size() / context_.base.page_size();
  const auto place = context_.space.sink(child.page, count);
  if (!place) return;
  out.add_moved(*place, page->bytes());
  child.page = *place;
}

}  // namespace etcd::bolt
