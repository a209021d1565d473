#include "mvcc/index.h"

#include <algorithm>
#include <limits>
#include <span>
#include <utility>

#include "base/check.h"
#include "mvcc/index_branch.h"
#include "mvcc/packed_leaf.h"
#include "mvcc/record_sum.h"

namespace etcd::mvcc {
namespace {

// How much of a full node stays when it is split: half, but most of it when it grows at the end,
// since keys that come in order never come back.
std::size_t part_that_stays(std::size_t size, bool grows_at_end) {
  return grows_at_end ? size * 7 / 8 : size / 2;
}

// The shortest key that is above `left` and not above `right`.
std::string_view separating_key(std::string_view left, std::string_view right) {
  return right.substr(0, shared_prefix(left, right) + 1);
}

// How many of a leaf's keys stay when it is split. By their weight: one of them may be very long.
std::size_t keys_that_stay(std::span<const LeafKey> keys, std::size_t shared, bool grows_at_end) {
  constexpr std::size_t kBesideOwnBytes = 12;
  const auto weight = [&](const LeafKey& key) { return key.size() - shared + kBesideOwnBytes; };
  std::size_t total = 0;
  for (const LeafKey& key : keys) total += weight(key);
  const std::size_t wanted = part_that_stays(total, grows_at_end);
  std::size_t stay = 0;
  for (std::size_t before = 0; stay + 1 < keys.size(); ++stay) {
    if (before + weight(keys[stay]) / 2 >= wanted) break;
    before += weight(keys[stay]);
  }
  return std::max<std::size_t>(stay, 1);
}

void set_child(IndexBranch& branch, std::uint32_t at, IndexNode* node) {
  branch.child[at] = node;
  branch.below[at] = summarize(*node);
}

void free_tree(IndexNode* node) {
  if (node->leaf) {
    const PackedLeaf& leaf = as_leaf(*node);
    for (std::uint32_t i = 0; i < leaf.count; ++i) {
      if (History* earlier = leaf.history(i).earlier; earlier != nullptr) History::free(earlier);
    }
    return PackedLeaf::free(node);
  }
  IndexBranch& branch = as_branch(*node);
  for (std::uint32_t i = 0; i < branch.count; ++i) {
    if (i > 0) IndexSeparator::free(branch.separator[i]);
    free_tree(branch.child[i]);
  }
  IndexBranch::free(node);
}

}  // namespace

Index::Index(Reclaimer& reclaimer)
    : reclaimer_(reclaimer), root_(PackedLeaf::pack(reclaimer.building(), {})) {}

Index::~Index() {
  if (root_ != nullptr) free_tree(root_);
}

void Index::clear() {
  free_tree(std::exchange(root_, PackedLeaf::pack(building(), {})));
  key_count_ = 0;
  digest_ = 0;
}

void Index::retire_all() {
  reclaimer_.retire({.object = std::exchange(root_, nullptr),
                     .free = [](void* root) { free_tree(static_cast<IndexNode*>(root)); },
                     .born = 0,
                     .is_large = true});
}

void Index::retire(IndexNode* node) {
  reclaimer_.retire({node, node->leaf ? &PackedLeaf::free : &IndexBranch::free, node->born});
}
void Index::retire(IndexSeparator* separator) {
  reclaimer_.retire({separator, &IndexSeparator::free, separator->born()});
}
void Index::retire(History* history) {
  reclaimer_.retire({history, &History::free, history->born()});
}

// The branch itself if it is not published yet, else a copy of it, with the original retired.
IndexBranch* Index::own(IndexNode* branch) {
  if (branch->born == building()) return &as_branch(*branch);
  auto* copy = new IndexBranch(building(), as_branch(*branch));
  retire(branch);
  return copy;
}

Index::Path Index::own_path(std::string_view key) {
  Path path;
  IndexNode** place = &root_;
  while (!(*place)->leaf) {
    IndexBranch* const branch = own(*place);
    *place = branch;
    const std::uint32_t child = branch->find(key);
    CHECK(path.depth < kMaxIndexDepth);
    path.steps[path.depth++] = {branch, child};
    place = &branch->child[child];
    prefetch(**place);
  }
  path.leaf = static_cast<PackedLeaf*>(*place);
  return path;
}

void Index::replace_leaf(Path& path, PackedLeaf* leaf) {
  if (path.depth == 0) {
    root_ = leaf;
  } else {
    const auto [branch, child] = path.steps[path.depth - 1];
    branch->child[child] = leaf;
  }
  retire(std::exchange(path.leaf, leaf));
}

std::optional<KeyState> Index::put(std::string_view key, RevisionPair revision,
                                   std::size_t value_bytes, LeaseId lease,
                                   const WriteRecord& write_record) {
  constexpr std::size_t kMost = std::numeric_limits<std::uint32_t>::max();
  const auto value = static_cast<std::uint32_t>(std::min(value_bytes, kMost));
  const auto change_after = [&](const KeyChange* before) {
    KeyChange change = next_put(before, revision, value, lease);
    if (write_record) change.state.sum = write_record(change.state);
    return change;
  };
  Path path = own_path(key);
  const auto [slot, exact] = path.leaf->find(key);
  if (!exact) {
    CHECK(revision.sub <= kMaxSub, revision.main, revision.sub);
    const HistoryView history{change_after(nullptr)};
    digest_ += digest_share(history.newest.state.sum);
    const NodeSummary change{usage_of(key.size(), history), revision.main, kNeverDropped};
    note_change(path, change, insert(path, slot, key, history));
    return std::nullopt;
  }
  const KeyChange before = path.leaf->history(slot).newest;
  append(path, slot, key.size(), change_after(&before));
  return before.tombstone ? std::nullopt : std::optional(before.state);
}

void Index::tombstone(std::string_view key, RevisionPair revision) {
  Path path = own_path(key);
  const NodePosition position = path.leaf->find(key);
  CHECK(position.exact && path.leaf->is_live(position.index), "deleting a key that does not exist",
        revision.main);
  append(path, position.index, key.size(), next_tombstone(revision));
}

// Adds a change to the key in `slot`.
void Index::append(Path& path, std::uint32_t slot, std::size_t key_size, const KeyChange& change) {
  const HistoryView before = path.leaf->history(slot);
  const RevisionPair revision = change.state.modified;
  CHECK(before.newest.state.modified < revision && revision.sub <= kMaxSub,
        before.newest.state.modified.main, revision.main);
  digest_ += digest_share(change.state.sum) - digest_share(before.newest.state.sum);
  const KeyUsage usage_before = usage_of(key_size, before);
  const HistoryView after = longer(before, change);  // may free what `before` looks at
  if (path.leaf->born != building() || !path.leaf->change(slot, after)) {
    replace_leaf(path, path.leaf->with_change(building(), slot, after));
  }
  const KeyUsage added = usage_of(key_size, after) - usage_before;
  note_change(path, {added, revision.main, revision.main}, {});
}

// The newest change becomes the last of the earlier ones, which move if there is no room left.
HistoryView Index::longer(const HistoryView& history, const KeyChange& change) {
  const std::uint32_t count = history.earlier_count;
  CHECK(count < (1u << 30), "a key with more revisions than an index can hold",
        change.state.modified.main);
  History* earlier = history.earlier;
  if (earlier == nullptr) {
    earlier = History::make(building(), 1);
  } else if (count == earlier->capacity()) {
    // Long histories are most of a busy member's memory, so they grow by a quarter only.
    earlier = History::make(building(), count + std::max(count / 4, std::min(count, 4U)));
    earlier->copy(*history.earlier, count);
    retire(history.earlier);
  }
  earlier->set(count, history.newest);
  return {change, earlier, count + 1};
}

// Puts a new key into the path's leaf. If that is full, its upper part becomes a new leaf.
Index::NewChild Index::insert(Path& path, std::uint32_t slot, std::string_view key,
                              const HistoryView& history) {
  ++key_count_;
  const PackedLeaf& leaf = *path.leaf;
  const std::string_view shared = leaf.shared_bytes();
  const std::size_t still_shared = leaf.count == 0 ? key.size() : shared_prefix(shared, key);
  const std::size_t own_bytes = leaf.own_bytes_beside(still_shared) + key.size() - still_shared;
  if (leaf.count == 0 || (leaf.count < kLeafKeys && own_bytes <= kLeafBytes)) {
    replace_leaf(path, leaf.with_key(building(), slot, key, history));
    return {};
  }
  std::vector<LeafKey> keys = leaf.unpack();
  keys.insert(keys.begin() + slot, {key, {}, history});
  // A key that shares little with keys that share much stays apart: it is the first or the last.
  const bool is_apart =
      leaf.own_bytes_beside(still_shared) > 2 * kLeafBytes && still_shared < leaf.shared;
  const std::size_t stay =
      is_apart ? std::max(slot, 1u) : keys_that_stay(keys, still_shared, slot == leaf.count);
  return split(path, keys, stay);
}

// Makes two leaves of `keys`, which are those of the path's leaf and a new one.
Index::NewChild Index::split(Path& path, std::span<const LeafKey> keys, std::size_t stay) {
  PackedLeaf* left = PackedLeaf::pack(building(), keys.first(stay));
  PackedLeaf* right = PackedLeaf::pack(building(), keys.subspan(stay));
  replace_leaf(path, left);
  const std::string last = left->key(left->count - 1u);
  const std::string first = right->key(0);
  return {IndexSeparator::make(building(), separating_key(last, first)), right};
}

// Puts a child into `branch` at `at` or, if that is full, into a new branch beside it, which is returned.
Index::NewChild Index::add_child(IndexBranch& branch, std::uint32_t at, const NewChild& added) {
  NewChild beside;
  IndexBranch* target = &branch;
  if (branch.count == kBranchChildren) {
    auto* right = new IndexBranch(building());
    const std::size_t stay = part_that_stays(kBranchChildren, at == branch.count);
    right->append(branch, static_cast<std::uint32_t>(stay));
    branch.count = static_cast<std::uint16_t>(stay);
    beside = {right->separator[0], right};
    branch.rekey();
    right->rekey();
    if (at > branch.count) {
      at -= branch.count;
      target = right;
    }
  }
  target->open(at, added.separator->key());
  target->separator[at] = added.separator;
  set_child(*target, at, added.node);
  return beside;
}

// Carries what changed in the path's leaf up to the root: sums, and a new leaf beside it.
void Index::note_change(const Path& path, const NodeSummary& change, NewChild added) {
  for (std::uint32_t level = path.depth; level-- > 0;) {
    const auto [branch, child] = path.steps[level];
    if (added.node == nullptr) {
      branch->below[child] += change;
    } else {
      set_child(*branch, child, branch->child[child]);
      added = add_child(*branch, child + 1, added);
    }
  }
  if (added.node != nullptr) grow_root(added);
}

void Index::grow_root(const NewChild& added) {
  auto* root = new IndexBranch(building());
  root->count = 1;
  set_child(*root, 0, root_);
  root->open(1, added.separator->key());
  root->separator[1] = added.separator;
  set_child(*root, 1, added.node);
  root_ = root;
}

}  // namespace etcd::mvcc
