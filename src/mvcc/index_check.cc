// The index's invariants as code, and its weight.
#include <string>

#include "mvcc/index.h"
#include "mvcc/index_branch.h"
#include "mvcc/packed_leaf.h"
#include "mvcc/record_sum.h"

namespace etcd::mvcc {
namespace {

// Recurses once a level of the tree.
class Checker {
 public:
  std::vector<std::string> check(const IndexNode& root, std::size_t key_count,
                                 std::uint64_t digest) {
    visit(root, 0, std::nullopt, std::nullopt);
    expect(keys_ == key_count, "key count");
    expect(digest_ == digest, "digest");
    return std::move(faults_);
  }

 private:
  using Bound = std::optional<std::string_view>;

  void expect(bool holds, const char* what) {
    if (!holds) faults_.emplace_back(what);
  }

  void visit(const IndexNode& node, std::uint32_t depth, Bound begin, Bound end) {
    expect(depth == 0 || node.count > 0, "an empty node below the root");
    if (node.leaf) return visit_leaf(as_leaf(node), depth, begin, end);
    visit_branch(as_branch(node), depth, begin, end);
  }

  void visit_leaf(const PackedLeaf& leaf, std::uint32_t depth, Bound begin, Bound end) {
    expect(leaf.count <= kLeafKeys, "more keys than a leaf has");
    if (!leaf_depth_) leaf_depth_ = depth;
    expect(leaf_depth_ == depth, "leaves at different depths");
    for (std::uint32_t i = 0; i < leaf.count; ++i) visit_key(leaf, i, begin, end);
    keys_ += leaf.count;
  }

  void visit_key(const PackedLeaf& leaf, std::uint32_t slot, Bound begin, Bound end) {
    const std::string key = leaf.key(slot);
    const HistoryView history = leaf.history(slot);
    expect(!last_ || *last_ < key, "keys out of order");
    expect((!begin || *begin <= key) && (!end || key < *end), "a key on the wrong side of a separator");
    expect(leaf.find(key).exact && leaf.find(key).index == slot, "the search for a key");
    expect(leaf.is_live(slot) == !history.newest.tombstone, "live mark of a key");
    expect(history.newest.state.modified.main <= leaf.newest(), "newest change of a leaf");
    visit_history(history);
    digest_ += digest_share(history.newest.state.sum);
    last_ = key;
  }

  void visit_history(const HistoryView& history) {
    const std::uint32_t earlier = history.earlier_count;
    expect((history.earlier == nullptr) == (earlier == 0), "earlier changes of a key");
    if (earlier == 0) return;
    expect(earlier <= history.earlier->capacity(), "length of a history");
    for (std::uint32_t i = 0; i < earlier; ++i) {
      expect(history[i].revision < history[i + 1].revision, "revisions of a key out of order");
      const bool begins = i == 0 || history[i - 1].tombstone;
      const std::uint32_t generation = (*history.earlier)[i].generation;
      expect(generation == (begins ? i : (*history.earlier)[i - 1].generation),
             "generation of a revision");
    }
    if (history.newest.tombstone) return;
    const KeyChange before = history.earlier->change(earlier - 1);
    const KeyChange& newest = history.newest;
    KeyState expected = next_put(&before, newest.state.modified, 0).state;
    expected.sum = newest.state.sum;
    expect(newest.state == expected, "state of a key");
  }

  void visit_branch(const IndexBranch& branch, std::uint32_t depth, Bound begin, Bound end) {
    expect(branch.count <= kBranchChildren, "more children than a branch has");
    for (std::uint32_t i = 0; i < branch.count; ++i) {
      const Bound low = i == 0 ? begin : Bound(branch.key(i));
      const Bound high = i + 1u == branch.count ? end : Bound(branch.key(i + 1));
      if (i > 0) expect(branch.word[i] == word_at(branch.key(i), branch.shared), "word of a separator");
      visit(*branch.child[i], depth + 1, low, high);
      const NodeSummary summary = summarize(*branch.child[i]);
      expect(summary.usage == branch.below[i].usage, "sums of a child");
      expect(summary.newest <= branch.below[i].newest, "newest change of a child");
      expect(summary.droppable_from == branch.below[i].droppable_from,
             "first compaction of a child");
    }
  }

  std::vector<std::string> faults_;
  std::optional<std::uint32_t> leaf_depth_;
  std::optional<std::string> last_;
  std::size_t keys_ = 0;
  std::uint64_t digest_ = 0;
};

// What the usual allocators take for a request: 8 bytes of their own, rounded up to 16.
std::size_t allocation(std::size_t bytes) {
  return (bytes + 8 + 15) / 16 * 16;
}

std::size_t allocated_below(const IndexNode& node) {
  std::size_t sum = 0;
  if (node.leaf) {
    const PackedLeaf& leaf = as_leaf(node);
    for (std::uint32_t i = 0; i < leaf.count; ++i) {
      const History* earlier = leaf.history(i).earlier;
      if (earlier != nullptr) sum += allocation(History::bytes(earlier->capacity()));
    }
    return sum + allocation(leaf.block_bytes());
  }
  const IndexBranch& branch = as_branch(node);
  for (std::uint32_t i = 0; i < branch.count; ++i) {
    if (i > 0) sum += allocation(sizeof(IndexSeparator) + branch.key(i).size());
    sum += allocated_below(*branch.child[i]);
  }
  return sum + allocation(sizeof(IndexBranch));
}

}  // namespace

std::vector<std::string> Index::check() const {
  return Checker().check(*root_, key_count_, digest_);
}

std::size_t Index::allocated_bytes() const {
  return allocated_below(*root_);
}

}  // namespace etcd::mvcc
