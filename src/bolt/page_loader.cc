#include "bolt/page_loader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "bolt/bucket_state.h"
#include "bolt/cache_hints.h"

namespace etcd::bolt {

namespace {

// Few leaves are larger. The size of a leaf is unknown until its first page is in memory.
constexpr std::uint64_t kUsualLeafBytes = 32 << 10;
constexpr std::uint64_t kMaxWholeLeafBytes = 64 << 10;
// A disk may ignore what one hint asks for beyond its read-ahead window.
constexpr std::uint64_t kMaxHintBytes = 128 << 10;
// A page may leave the memory as fast as it comes.
constexpr int kMaxRounds = 16;

void request_bytes(std::string_view bytes) {
  for (std::size_t at = 0; at < bytes.size(); at += kMaxHintBytes)
    give_hint(CacheHint::kWillRead, bytes.substr(at, kMaxHintBytes));
}

// Reads a byte of each page, since a hint may have had no effect.
void wait_for(std::string_view bytes) {
  constexpr std::size_t kSmallestPageBytes = 4096;
  const auto read = [](const char& byte) { (void)*static_cast<const volatile char*>(&byte); };
  for (std::size_t at = 0; at < bytes.size(); at += kSmallestPageBytes) read(bytes[at]);
  read(bytes.back());
}

std::optional<std::string_view> if_missing(std::string_view bytes) {
  return is_cached(bytes) ? std::nullopt : std::optional(bytes);
}

}  // namespace

bool PageLoader::request(std::string_view key) {
  const std::optional<Missing> missing = find_missing(key);
  if (missing) request_bytes(missing->bytes);
  return !missing;
}

void PageLoader::request_leaves(std::span<const std::string_view> keys) {
  std::vector<std::string_view> left(keys.begin(), keys.end());
  for (int round = 0; round < kMaxRounds && !left.empty(); ++round) {
    std::vector<const char*> branches;
    const char* last = nullptr;
    std::erase_if(left, [&](std::string_view key) {
      const std::optional<Missing> missing = find_missing(key);
      if (!missing) return true;
      if (std::exchange(last, missing->bytes.data()) != missing->bytes.data())
        request_bytes(missing->bytes);
      if (!missing->is_leaf) branches.push_back(last);
      return missing->is_leaf;
    });
    for (const char* const branch : branches) wait_for({branch, 1});
  }
}

void PageLoader::load(std::string_view key) {
  for (int round = 0; round < kMaxRounds; ++round) {
    const std::optional<Missing> missing = find_missing(key);
    if (!missing) return;
    request_bytes(missing->bytes);
    wait_for(missing->needed);
  }
}

std::optional<PageLoader::Missing> PageLoader::find_missing(std::string_view key) {
  std::string_view next_key = next_leaf_key_ = {};
  PageId id = root_;
  PageId next_sibling(0);
  for (std::uint32_t depth = 0; depth < kMaxTreeDepth; ++depth) {
    if (id == PageId(0) || id >= pages_.high_water()) break;
    if (depth == leaf_depth_) next_leaf_key_ = next_key;
    const bool is_known = id == in_memory_[depth];
    if (!is_known && !is_cached(pages_.raw(id, 1)))
      return Missing{.bytes = likely_extent(id, next_sibling, depth),
                     .needed = pages_.raw(id, 1),
                     .is_leaf = depth == leaf_depth_};
    const std::optional<PageView> page = pages_.find(id);
    if (!page) break;
    if (page->is_leaf()) {
      leaf_depth_ = depth;
      next_leaf_key_ = next_key;
      const auto missing = is_known ? std::nullopt : find_missing_in_leaf(*page, key);
      if (missing) return Missing{.bytes = *missing, .needed = *missing, .is_leaf = true};
      if (page->bytes().size() <= kMaxWholeLeafBytes) in_memory_[depth] = id;
      break;
    }
    in_memory_[depth] = id;
    const auto index = page->count() > 0 ? page->child_for(key) : std::nullopt;
    const auto child = index ? page->branch_element(*index) : std::nullopt;
    if (!child) break;
    const auto next = *index + 1 < page->count() ? page->branch_element(*index + 1) : std::nullopt;
    if (next) next_key = next->key;
    next_sibling = next ? next->page : PageId(0);
    id = child->page;
  }
  return std::nullopt;
}

std::optional<std::string_view> PageLoader::find_missing_in_leaf(const PageView& leaf,
                                                                 std::string_view key) {
  if (leaf.bytes().size() == pages_.page_size()) return std::nullopt;
  if (part_ == Part::kLeaf || leaf.bytes().size() <= kMaxWholeLeafBytes)
    return if_missing(leaf.bytes());
  for (std::uint32_t index = 0; index < leaf.count(); ++index) {
    if (const auto missing = if_missing(leaf.key(index).value_or(""))) return missing;
  }
  const auto index = leaf.lower_bound(key);
  const auto element = index && *index < leaf.count() ? leaf.leaf_element(*index) : std::nullopt;
  return element ? if_missing(element->value) : std::nullopt;
}

// A page cannot reach into its sibling, which often follows it in the file.
std::string_view PageLoader::likely_extent(PageId page, PageId next_sibling,
                                           std::uint32_t depth) const {
  const bool is_branch = leaf_depth_ && depth < *leaf_depth_;
  const PageId end =
      std::min(next_sibling > page ? next_sibling : pages_.high_water(), pages_.high_water());
  const std::uint64_t max_bytes = std::max<std::uint64_t>(kUsualLeafBytes, pages_.page_size());
  return pages_.raw(page, is_branch ? 1 : end.value - page.value).substr(0, max_bytes);
}

void read_ahead(const Bucket& bucket, std::span<const std::string_view> keys) {
  const BucketState& state = BucketState::of(bucket);
  PageLoader(state.context.base, state.tree.root(), PageLoader::Part::kLeaf).request_leaves(keys);
}

}  // namespace etcd::bolt
