#include "mvcc/index_rest.h"

#include "base/check.h"
#include "mvcc/index_branch.h"
#include "mvcc/packed_leaf.h"

namespace etcd::mvcc {

KeyUsage usage_from(const IndexView& index, std::string_view from) {
  KeyUsage usage;
  const IndexNode* node = index.root();
  while (!node->leaf) {
    const IndexBranch& branch = as_branch(*node);
    const std::uint32_t child = branch.find(from);
    for (std::uint32_t i = child + 1; i < branch.count; ++i) usage += branch.below[i].usage;
    node = branch.child[child];
    prefetch(*node);
  }
  return usage += as_leaf(*node).usage(as_leaf(*node).find(from).index, node->count);
}

KeyAtOffset key_at_offset(const IndexView& index, std::int64_t offset) {
  std::int64_t passed = 0;
  const IndexNode* node = index.root();
  while (!node->leaf) {
    const IndexBranch& branch = as_branch(*node);
    std::uint32_t child = 0;
    while (child + 1U < branch.count && passed + branch.below[child].usage.bytes <= offset)
      passed += branch.below[child++].usage.bytes;
    node = branch.child[child];
    prefetch(*node);
  }
  const PackedLeaf& leaf = as_leaf(*node);
  for (std::uint32_t slot = 0;; ++slot) {
    CHECK(slot < leaf.count, offset, passed);
    const std::int64_t bytes = leaf.usage(slot, slot + 1).bytes;
    passed += bytes;
    if (passed > offset) return {leaf.key(slot), bytes, passed};
  }
}

}  // namespace etcd::mvcc
