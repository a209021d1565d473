// Index: every key of the key space with its revisions, as a copy-on-write ordered tree. IndexView:
// one version of it.
//
// A B+tree with wide nodes. A leaf packs up to 64 keys with their newest changes into one block of
// memory (mvcc/packed_leaf.h). Branches know for each child what the keys below it take, when one
// of them last changed, and which compaction would drop anything there. So counting a range, or
// adding up its bytes, touches O(log n) nodes, at an older revision those too that changed since,
// and a compaction visits the leaves alone that it changes. A version costs nothing to take: it is
// the root. A change copies the nodes on its way that are part of a published version: a batch of
// changes copies each branch at most once.
//
// Owner: the apply stage. IndexView may be read from any thread as long as its version is not
// reclaimed (mvcc/reclaimer.h). Invariants: keys ascend; a branch's separator i is <= every key
// below child i and > every key below child i - 1; a
//   branch's sums equal what is below, but for `newest`, which may be above; leaves are all at one
//   depth. check() tests them.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "mvcc/history.h"
#include "mvcc/key_range.h"
#include "mvcc/key_usage.h"
#include "mvcc/reclaimer.h"

namespace etcd::mvcc {

class IndexFileReader;
struct IndexNode;
struct IndexBranch;
struct KeyRecord;
struct LeafKey;
struct NodeSummary;
class IndexSeparator;
class PackedLeaf;
class RecordsByKey;

// Deeper than any tree can get: nodes below the root keep at least two keys or children on average, and memory ends
// first.
inline constexpr std::uint32_t kMaxIndexDepth = 32;

// Walks keys in order, live or not.
class IndexCursor {
 public:
  static constexpr Revision kAll{-1};

  // At the first key >= `from`. Parts of the tree in which no key existed at `at` are passed over: deleted keys cost nothing where there are many.
  IndexCursor(const IndexNode* root, std::string_view from, Revision at);

  bool valid() const { return leaf_ != nullptr; }
  // Valid until the cursor moves.
  std::string_view key();
  HistoryView history() const;
  // The key exists now, i.e. its newest entry is not a tombstone.
  bool live() const;
  void next();

 private:
  struct Step {
    const IndexBranch* branch;
    std::uint32_t child;
  };
  void climb();

  Revision at_;
  std::array<Step, kMaxIndexDepth> path_;
  std::uint32_t depth_ = 0;
  const PackedLeaf* leaf_ = nullptr;
  std::uint32_t slot_ = 0;
  std::string key_;
};

class IndexView {
 public:
  explicit IndexView(const IndexNode* root) : root_(root) {}

  std::optional<HistoryView> find(std::string_view key) const;
  // The key as of `at`, which must not be below a revision the index was compacted at.
  std::optional<KeyState> find(std::string_view key, Revision at) const;
  // Keys in range that exist at `at`.
  std::int64_t count(const KeyRange& range, Revision at) const;
  // How many keys count() looks at one by one, since there are changes after `at` near them; `limit` if those are fewer. Costs no more than `limit` says.
  std::int64_t keys_counted(const KeyRange& range, Revision at, std::int64_t limit) const;
  // What keys in range take now.
  KeyUsage usage(const KeyRange& range) const;
  IndexCursor seek(std::string_view from, Revision at = IndexCursor::kAll) const { return IndexCursor(root_, from, at); }
  const IndexNode* root() const { return root_; }

 private:
  const IndexNode* root_;
};

class Index {
 public:
  // Empty. `reclaimer` must outlive the index.
  explicit Index(Reclaimer& reclaimer);
  ~Index();
  Index(const Index&) = delete;
  Index& operator=(const Index&) = delete;

  // It gets each key whose newest change has a lease.
  using OnLeased = std::function<void(std::string_view key, LeaseId lease)>;
  // Fills the index, which must be new, with the histories of `records`, and uses them up. A
  // tombstone of a key that is already deleted belongs to no history; those are returned, ascending.
  std::vector<ChangeId> build(RecordsByKey& records, const OnLeased& on_leased = {});
  struct Load {
    Revision compacted;
    RecordsByKey& later;
    // Whether a later record can follow `before`, the newest change of its key, or null.
    std::function<Status(const KeyRecord& record, const KeyChange* before)> check;
    OnLeased on_leased = {};
  };
  // As build(), from what is left of `file` and from the `later` records, less what a compaction at
  // `compacted` drops. After an error the index is as new. Errors: those of IndexFileReader::next()
  // and of `check`.
  Status load(IndexFileReader& file, const Load& load);
  // Makes it as new. Nothing of it may have been published.
  void clear();

  // The working state; changes show in it at once.
  IndexView view() const { return IndexView(root_); }

  // Gets the key's state after a put, writes the put's record, and returns the record's sum.
  using WriteRecord = std::function<std::uint32_t(const KeyState&)>;
  // `revision` must be above all revisions of the key. Returns the key as it was before, nothing if it did not exist.
  std::optional<KeyState> put(std::string_view key, RevisionPair revision,
                              std::size_t value_bytes = 0, LeaseId lease = {},
                              const WriteRecord& write_record = {});
  // The same for a deletion; the key must exist.
  void tombstone(std::string_view key, RevisionPair revision);

  // One step of a compaction: visits leaves from `cursor` on in which a compaction at `at` drops
  // something, until they had `max_keys` keys, and moves the cursor. What was dropped is appended.
  // Returns true once it has come to the end.
  struct Trim {
    Revision at;
    std::string cursor;  // first key to look at; empty at the beginning
    std::vector<ChangeId> dropped;
  };
  bool trim(Trim& trim, std::size_t max_keys);

  // Hands the whole tree to the reclaimer, which has it freed in one piece (some 0.1 us a key): for replacing an index
  // that readers still look at.
  void retire_all();

  // Every key of the tree, live or not.
  std::size_t key_count() const { return key_count_; }
  // Returns the sum of digest_share() over the live keys. Compactions do not change it.
  std::uint64_t digest() const { return digest_; }
  // Bytes that the working state takes, the keys' own and the allocator's overhead included; walks the whole tree.
  std::size_t allocated_bytes() const;
  // Tests all invariants; a line for each broken one. For tests.
  std::vector<std::string> check() const;

 private:
  friend class IndexBuilder;
  // The way from the root to a leaf. The branches are born in the version being built.
  struct Path {
    struct Step {
      IndexBranch* branch;
      std::uint32_t child;
    };
    std::array<Step, kMaxIndexDepth> steps;
    std::uint32_t depth = 0;
    PackedLeaf* leaf = nullptr;
  };
  // A child that did not fit into its parent yet, and the lowest key below it.
  struct NewChild {
    IndexSeparator* separator = nullptr;
    IndexNode* node = nullptr;
  };

  std::uint64_t building() const { return reclaimer_.building(); }
  IndexBranch* own(IndexNode* branch);
  void retire(IndexNode* node);
  void retire(IndexSeparator* separator);
  void retire(History* history);

  Path own_path(std::string_view key);
  void replace_leaf(Path& path, PackedLeaf* leaf);
  void append(Path& path, std::uint32_t slot, std::size_t key_size, const KeyChange& change);
  HistoryView longer(const HistoryView& history, const KeyChange& change);
  NewChild insert(Path& path, std::uint32_t slot, std::string_view key, const HistoryView& history);
  NewChild split(Path& path, std::span<const LeafKey> keys, std::size_t stay);
  NewChild add_child(IndexBranch& branch, std::uint32_t at, const NewChild& added);
  void note_change(const Path& path, const NodeSummary& change, NewChild added);
  void grow_root(const NewChild& added);

  std::size_t trim_leaf(std::string_view first, Revision at, std::vector<ChangeId>& dropped);
  bool trim_history(HistoryView& history, Revision at, std::vector<ChangeId>& dropped);
  void shrink(const Path& path);
  void shrink_root();
  void remove_child(IndexBranch& branch, std::uint32_t child);
  bool try_merge(IndexBranch& branch, std::uint32_t left);

  Reclaimer& reclaimer_;
  IndexNode* root_;
  std::size_t key_count_ = 0;
  std::uint64_t digest_ = 0;
};

}  // namespace etcd::mvcc
