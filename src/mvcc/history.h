// HistoryView: a key's changes as one version of the index has them. History: those before the
// newest.
//
// Most keys were written once since the last compaction: the leaf has all of that. A key that was
// written again has a History, too. It is shared by all versions of the index and only ever
// appended to: a version knows how long it was, and never looks further. So a key with a million
// revisions takes a new one in the same time as any other. When there is no room left, or a
// compaction takes revisions away, the key gets a new History and the old one is retired.
//
// Owner: the index (the apply stage). Readers look at entries below their version's length, which
// never change again.
// Invariants: revisions ascend; a generation begins after a tombstone and at index 0; the first
// entry of a generation is a tombstone only if it is the only one (a compaction at a tombstone
// leaves it).
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "base/ids.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {

// Largest `sub` of a revision: more changes than a transaction can hold.
inline constexpr std::int64_t kMaxSub = (std::int64_t{1} << 31) - 1;
// Above every revision.
inline constexpr Revision kNeverDropped{std::numeric_limits<std::int64_t>::max()};

// What the index knows of a key at some revision.
struct KeyState {
  RevisionPair modified;
  Revision created;
  std::int64_t version = 0;
  std::uint32_t sum = 0;  // This is the record_sum() of the put at `modified`.

  friend bool operator==(const KeyState&, const KeyState&) = default;
};

// What one change made of a key. Of a tombstone only `state.modified` has a meaning.
struct KeyChange {
  KeyState state;
  bool tombstone = false;
  std::uint32_t value_bytes = 0;
  LeaseId lease = {};  // of the key's newest change alone: earlier ones have lost it

  ChangeId id() const { return {state.modified, tombstone}; }
};

// Numbers that come from a db may be anything: they wrap, as Go's do.
inline std::int64_t add_wrapping(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}

// The change that a put or a deletion at `revision` makes; `before` is the key's newest change
// until then, nothing for a new key. The caller fills in the sum of a put.
KeyChange next_put(const KeyChange* before, RevisionPair revision, std::uint32_t value_bytes,
                   LeaseId lease = {});
inline KeyChange next_tombstone(RevisionPair revision) {
  return {{revision, {}, 0}, true, 0, {}};
}

class History {
 public:
  struct Entry {
    Revision main;
    std::uint32_t sub : 31;
    std::uint32_t tombstone : 1;
    std::uint32_t generation;         // index of the generation's first entry
    std::uint64_t total_value_bytes;  // of the values of this entry and all before it

    ChangeId id() const { return {{main, sub}, tombstone != 0}; }
  };

  // Room for `capacity` entries. `born`: see Reclaimer.
  static History* make(std::uint64_t born, std::uint32_t capacity);
  // The bytes make() asks for, for the memory budget.
  static std::size_t bytes(std::uint32_t capacity);
  static void free(void* history);

  std::uint32_t capacity() const { return capacity_; }
  std::uint64_t born() const { return born_; }
  const Entry& operator[](std::uint32_t index) const { return entries()[index]; }
  // What entry `index`, not a tombstone, made of the key.
  KeyState state_of(std::uint32_t index) const;
  KeyChange change(std::uint32_t index) const;
  // Makes `change` entry `index`, which must be below the capacity; readers see no entry from there
  // on.
  void set(std::uint32_t index, const KeyChange& change);
  // The first `count` entries of `other`.
  void copy(const History& other, std::uint32_t count);

 private:
  History(std::uint64_t born, std::uint32_t capacity) : born_(born), capacity_(capacity) {}
  const Entry* entries() const { return reinterpret_cast<const Entry*>(this + 1); }
  Entry* entries() { return reinterpret_cast<Entry*>(this + 1); }
  // The sums follow the entries, since an Entry with a sum would need padding.
  const std::uint32_t* sums() const {
    return reinterpret_cast<const std::uint32_t*>(entries() + capacity_);
  }
  std::uint32_t* sums() { return reinterpret_cast<std::uint32_t*>(entries() + capacity_); }

  std::uint64_t born_;
  std::uint32_t capacity_;
  // For the generation that starts at index 0, whose first entries a compaction may have taken
  // away: when the key was created, and the version of entry 0. Others start with the put that
  // created it.
  Revision base_created_;
  std::int64_t base_version_ = 1;
};

// A value: it stays as it is when a cursor moves on, and is valid as long as the version of the
// index.
struct HistoryView {
  KeyChange newest;
  History* earlier = nullptr;
  std::uint32_t earlier_count = 0;

  std::uint32_t size() const { return earlier_count + 1; }
  ChangeId operator[](std::uint32_t index) const {
    return index == earlier_count ? newest.id() : (*earlier)[index].id();
  }
  // Index of the newest change at or below `at`; nothing if all are above.
  std::optional<std::uint32_t> find(Revision at) const;
  // The key as of `at`: nothing if it did not exist, or was deleted.
  std::optional<KeyState> state(Revision at) const;
  // What change `index`, not a tombstone, made of the key.
  KeyState state_of(std::uint32_t index) const {
    return index == earlier_count ? newest.state : earlier->state_of(index);
  }
  // How many of the first changes a compaction at `at` drops: all below the newest at or below
  // `at`, and that one too if it is a tombstone below `at` (a tombstone at exactly `at` is kept, so
  // that a watcher who starts there sees the deletion).
  std::uint32_t dropped_by_compaction(Revision at) const;
  // The lowest revision at which a compaction drops a change.
  Revision droppable_from() const;
  // Of the values of all changes.
  std::uint64_t total_value_bytes() const;
};

}  // namespace etcd::mvcc
