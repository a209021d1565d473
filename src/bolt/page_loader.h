// PageLoader: has the disk read the pages on the way to a key, and no others.
//
// A page fault waits for the disk, and reads the system's whole read-ahead window. This class asks
// the system which pages are in memory, and requests the missing ones, so that many can be in
// flight at once. It changes only how long a reader takes: it ignores damage, which the reader
// reports.
//
// Owner: one thread, for a moment, since it remembers which pages it has found in memory.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "bolt/cursor.h"
#include "bolt/page.h"
#include "bolt/write_tx.h"

namespace etcd::bolt {

class PageLoader {
 public:
  // A cursor needs the whole leaf. A lookup in a large leaf needs only the keys and one value.
  enum class Part : std::uint8_t { kValue, kLeaf };

  // `pages` must outlive it. It reads the tree as the last commit left it.
  PageLoader(const Pages& pages, const TreeRoot& root, Part part = Part::kValue)
      : pages_(pages), root_(root.inline_page.empty() ? root.page : PageId(0)), part_(part) {}

  // These two never wait.
  bool is_in_memory(std::string_view key) { return !find_missing(key); }
  // The same, but it requests the next pages on the way. So it takes several calls.
  bool request(std::string_view key);

  // These two wait for the disk. The first waits only for branch pages, a level at a time.
  void request_leaves(std::span<const std::string_view> keys);
  void load(std::string_view key);

  // Returns the first key of the leaf after the last key's. It is empty for the last leaf, and if a
  // branch page was missing.
  std::string_view next_leaf_key() const { return next_leaf_key_; }

 private:
  struct Missing {
    std::string_view bytes;   // These are worth a request.
    std::string_view needed;  // The reader needs this part of them for certain.
    bool is_leaf = false;  // It is false for the first leaf, too, since the depth is unknown then.
  };

  std::optional<Missing> find_missing(std::string_view key);
  std::optional<std::string_view> find_missing_in_leaf(const PageView& leaf, std::string_view key);
  std::string_view likely_extent(PageId page, PageId next_sibling, std::uint32_t depth) const;

  const Pages& pages_;
  const PageId root_;
  const Part part_;
  std::optional<std::uint32_t> leaf_depth_;
  std::array<PageId, kMaxTreeDepth> in_memory_{};  // The last whole page at each depth.
  std::string_view next_leaf_key_;
};

// Requests the leaves of `keys`, which a transaction is about to change.
void read_ahead(const Bucket& bucket, std::span<const std::string_view> keys);

}  // namespace etcd::bolt
