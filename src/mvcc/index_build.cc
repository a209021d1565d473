// Building the index bottom up: from the records of a db, or from a file.
#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/check.h"
#include "mvcc/index.h"
#include "mvcc/index_branch.h"
#include "mvcc/index_file.h"
#include "mvcc/packed_leaf.h"
#include "mvcc/record_sum.h"
#include "mvcc/records_by_key.h"

namespace etcd::mvcc {
namespace {

// Nodes are built this full, so that the first keys that come after do not split every one of them.
constexpr std::uint32_t kBuiltKeys = kLeafKeys * 7 / 8;
constexpr std::uint32_t kBuiltChildren = kBranchChildren * 7 / 8;

// Adds the next change of a key. Returns false for a deletion of what is already deleted.
bool add_change(const KeyRecord& record, std::vector<KeyChange>& changes) {
  const ChangeId id = record.change;
  CHECK(changes.size() < (1u << 30), id.revision.main);
  if (id.tombstone) {
    if (!changes.empty() && changes.back().tombstone) return false;
    changes.push_back(next_tombstone(id.revision));
    return true;
  }
  const KeyChange* const before = changes.empty() ? nullptr : &changes.back();
  KeyChange change = next_put(before, id.revision, record.value_bytes, record.lease);
  // The changes before the first may be gone.
  if (before == nullptr) change.state = {id.revision, record.created, record.version};
  change.state.sum = record.sum;
  changes.push_back(change);
  return true;
}

}  // namespace

class IndexBuilder {
 public:
  // Leaves out what a compaction at `compacted` drops.
  IndexBuilder(Index& index, Revision compacted, const Index::OnLeased& on_leased)
      : index_(index), compacted_(compacted), on_leased_(on_leased) {}

  // Keys ascend, and so do the changes of each, of which there is at least one.
  void add(std::string_view key, std::span<const KeyChange> changes) {
    index_.digest_ += digest_share(changes.back().state.sum);
    if (changes.back().lease != LeaseId(0) && on_leased_) on_leased_(key, changes.back().lease);
    if (changes.size() > 1 || changes.back().tombstone) return add_trimmed(key, changes);
    // Most keys have one put and nothing else, which each compaction keeps.
    HistoryView& history = add_to_leaf(key);
    history.newest = changes.back();
    history.earlier = nullptr;
    history.earlier_count = 0;
  }

  void finish() {
    if (count_ > 0) add_leaf();
    while (level_.size() > 1) level_ = build_branches(std::exchange(level_, {}));
    if (!level_.empty()) PackedLeaf::free(std::exchange(index_.root_, level_.front().node));
  }

 private:
  // A finished node. `lowest`: the lowest key that may lie below it; nothing for the first one.
  struct Child {
    IndexNode* node;
    IndexSeparator* lowest;
    NodeSummary summary = {};  // made while the node is in the processor's cache
  };

  void add_trimmed(std::string_view key, std::span<const KeyChange> changes) {
    HistoryView history = history_of(changes);
    dropped_.clear();
    if (index_.trim_history(history, compacted_, dropped_)) add_to_leaf(key) = history;
  }

  HistoryView history_of(std::span<const KeyChange> changes) const {
    HistoryView history{changes.back(), nullptr, static_cast<std::uint32_t>(changes.size() - 1)};
    if (history.earlier_count == 0) return history;
    history.earlier = History::make(index_.building(), history.earlier_count);
    for (std::uint32_t i = 0; i < history.earlier_count; ++i) history.earlier->set(i, changes[i]);
    return history;
  }

  // The caller fills in the history.
  HistoryView& add_to_leaf(std::string_view key) {
    if (count_ == kBuiltKeys || (count_ > 0 && is_too_long_with(key))) add_leaf();
    std::string& copy = copies_[count_];
    if (copy.size() < key.size()) copy.resize(key.size());
    key.copy(copy.data(), key.size());
    key_bytes_ += key.size();
    ++index_.key_count_;
    LeafKey& added = keys_[count_++];
    added.head = {copy.data(), key.size()};
    return added.history;
  }

  bool is_too_long_with(std::string_view key) const {
    const std::size_t bytes = key_bytes_ + key.size();
    return bytes > kLeafBytes &&
           bytes - (count_ + 1) * shared_prefix(keys_.front().head, key) > kLeafBytes;
  }

  void add_leaf() {
    const std::string_view first = keys_.front().head;
    IndexSeparator* lowest = nullptr;
    if (!level_.empty()) {
      const std::size_t shared = shared_prefix(last_key_, first);
      lowest = IndexSeparator::make(index_.building(), first.substr(0, shared + 1));
    }
    PackedLeaf* const leaf = PackedLeaf::pack(index_.building(), {keys_.data(), count_});
    level_.push_back({leaf, lowest, leaf->summarize()});
    last_key_ = keys_[count_ - 1].head;
    count_ = 0;
    key_bytes_ = 0;
  }

  std::vector<Child> build_branches(const std::vector<Child>& below) const {
    std::vector<Child> level;
    for (const Child& child : below) {
      if (level.empty() || level.back().node->count == kBuiltChildren) {
        level.push_back({new IndexBranch(index_.building()), child.lowest});
      }
      IndexBranch& branch = as_branch(*level.back().node);
      const std::uint32_t at = branch.count++;
      if (at > 0) branch.separator[at] = child.lowest;
      branch.child[at] = child.node;
      branch.below[at] = child.summary;
    }
    for (Child& child : level) {
      as_branch(*child.node).rekey();
      child.summary = summarize(*child.node);
    }
    return level;
  }

  Index& index_;
  Revision compacted_;
  const Index::OnLeased& on_leased_;
  std::vector<ChangeId> dropped_;               // of one key; the db has lost them already
  std::array<LeafKey, kBuiltKeys> keys_;        // of the next leaf
  std::size_t count_ = 0;                       // how many of them are in use
  std::array<std::string, kBuiltKeys> copies_;  // their bytes
  std::size_t key_bytes_ = 0;                   // and how many these are
  std::string last_key_;                        // of the last leaf
  std::vector<Child> level_;                    // nodes of the level being built
};

namespace {

// Each leaf is built once. To put later records into a finished index would copy a leaf for each.
Status merge(IndexFileReader& file, const Index::Load& load, IndexBuilder& builder) {
  RecordsByKey& later = load.later;
  std::vector<KeyChange> changes;
  const auto add_with_later = [&](const std::vector<KeyChange>& in_file) -> Status {
    changes = in_file;
    do {
      TRY(load.check(later.front(), changes.empty() ? nullptr : &changes.back()));
      add_change(later.front(), changes);
    } while (later.pop());
    builder.add(later.popped_key(), changes);
    return {};
  };
  // The previous key of the file sorts before the next later key, and its first `decisive` bytes
  // decide that. A key that shares those bytes needs no comparison.
  std::size_t decisive = std::string_view::npos;
  for (;;) {
    TRY_ASSIGN(const SavedKey* const saved, file.next());
    if (saved == nullptr) break;
    if (saved->shared < decisive) {
      while (!later.empty() && later.front().key < saved->key) TRY(add_with_later({}));
      if (!later.empty() && later.front().key == saved->key) {
        TRY(add_with_later(saved->changes));
        decisive = std::string_view::npos;
        continue;
      }
      decisive = later.empty() ? 0 : shared_prefix(later.front().key, saved->key) + 1;
    }
    builder.add(saved->key, saved->changes);
  }
  while (!later.empty()) TRY(add_with_later({}));
  return {};
}

}  // namespace

std::vector<ChangeId> Index::build(RecordsByKey& records, const OnLeased& on_leased) {
  CHECK(key_count_ == 0, key_count_);
  IndexBuilder builder(*this, Revision(-1), on_leased);
  std::vector<ChangeId> orphans;
  std::vector<KeyChange> changes;
  while (!records.empty()) {
    changes.clear();
    do {
      if (!add_change(records.front(), changes)) orphans.push_back(records.front().change);
    } while (records.pop());
    builder.add(records.popped_key(), changes);
  }
  builder.finish();
  std::sort(orphans.begin(), orphans.end());
  return orphans;
}

Status Index::load(IndexFileReader& file, const Load& load) {
  CHECK(key_count_ == 0, key_count_);
  IndexBuilder builder(*this, load.compacted, load.on_leased);
  const Status merged = merge(file, load, builder);
  builder.finish();
  if (!merged) clear();
  return merged;
}

}  // namespace etcd::mvcc
