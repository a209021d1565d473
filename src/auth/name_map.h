// NameMap: immutable values by their field `name`, in a hash trie whose versions share their nodes.
//
// A copy costs O(1), and a change O(log n). A change does not show in other copies. Several threads
// may read the same copy, as long as no thread modifies it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

namespace etcd::auth {

template <typename Value>
class NameMap {
 public:
  // Returns null if there is none. The value lives as long as this copy keeps it.
  const Value* find(std::string_view name) const {
    const std::size_t hash = hash_of(name);
    const Node* node = root_.get();
    for (int shift = 0; node != nullptr && !node->children.empty(); shift += kBits)
      node = node->children[(hash >> shift) % kChildren].get();
    if (node == nullptr) return nullptr;
    for (const Entry& entry : node->entries) {
      if (entry.hash == hash && entry.value->name == name) return entry.value.get();
    }
    return nullptr;
  }

  // Replaces a value of the same name.
  void put(Value value) {
    auto shared = std::make_shared<const Value>(std::move(value));
    const Leaf leaf = leaf_without(shared->name);
    leaf.node.entries.push_back({hash_of(shared->name), std::move(shared)});
    if (leaf.node.entries.size() > kMaxEntries && leaf.shift < kHashBits) split(leaf);
  }
  void erase(std::string_view name) { leaf_without(name); }

 private:
  static constexpr int kBits = 4;
  static constexpr int kHashBits = std::numeric_limits<std::size_t>::digits;
  static constexpr std::size_t kChildren = std::size_t{1} << kBits;
  static constexpr std::size_t kMaxEntries = 16;

  struct Entry {
    std::size_t hash;
    std::shared_ptr<const Value> value;
  };
  // A node has either kChildren children, which may be null, or entries.
  struct Node {
    std::vector<std::shared_ptr<const Node>> children;
    std::vector<Entry> entries;
  };
  struct Leaf {
    Node& node;
    int shift;  // The nodes above it have used this many bits of the hash.
  };

  static std::size_t hash_of(std::string_view name) { return std::hash<std::string_view>()(name); }

  // Copies the nodes on the way to the name's leaf, and removes the name from that.
  Leaf leaf_without(std::string_view name) {
    const std::size_t hash = hash_of(name);
    std::shared_ptr<const Node>* slot = &root_;
    for (int shift = 0;; shift += kBits) {
      const auto copy = *slot ? std::make_shared<Node>(**slot) : std::make_shared<Node>();
      *slot = copy;
      if (copy->children.empty()) {
        std::erase_if(copy->entries, [&](const Entry& entry) { return entry.value->name == name; });
        return {*copy, shift};
      }
      slot = &copy->children[(hash >> shift) % kChildren];
    }
  }

  static void split(const Leaf& leaf) {
    std::array<std::shared_ptr<Node>, kChildren> children;
    for (Entry& entry : std::exchange(leaf.node.entries, {})) {
      std::shared_ptr<Node>& child = children[(entry.hash >> leaf.shift) % kChildren];
      if (!child) child = std::make_shared<Node>();
      child->entries.push_back(std::move(entry));
    }
    leaf.node.children.assign(children.begin(), children.end());
  }

  std::shared_ptr<const Node> root_;
};

}  // namespace etcd::auth
