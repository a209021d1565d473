// PackedLeaf: up to 64 neighbouring keys of the index with their newest changes, in one block of
// memory.
//
//   head | earlier changes | ends | rows | shared bytes | each key's own bytes | 8 unused bytes
//
// "Earlier changes" has a History and a length, for those keys alone that have been written more
// than once. "Ends" says where each key's own bytes end. A row has seven numbers of one key's
// newest change; all rows have the same width, which follows from the largest numbers. Reading key
// i is a matter of some additions, and a change of a published leaf copies one block of mostly 1 to
// 2 kB.
//
// Owner: the index. A published leaf never changes.
// Invariants: keys ascend; all begin with the `shared` bytes; no change is newer than newest().
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "mvcc/history.h"
#include "mvcc/index_node.h"

namespace etcd::mvcc {

inline constexpr std::uint32_t kLeafKeys = 64;
// Of the keys' own bytes: above that a leaf does not take another key, since each change copies it.
inline constexpr std::size_t kLeafBytes = 4096;

// A key on its way into a leaf. Its bytes are in two parts, as a leaf has them.
struct LeafKey {
  std::string_view head;
  std::string_view tail;
  HistoryView history;

  std::size_t size() const { return head.size() + tail.size(); }
  std::string key() const { return std::string(head).append(tail); }
};

class PackedLeaf : public IndexNode {
 public:
  // Up to 64 keys in ascending order. What they look at must live until this returns.
  static PackedLeaf* pack(std::uint64_t born, std::span<const LeafKey> keys);
  static void free(void* leaf);

  NodePosition find(std::string_view key) const;
  std::string_view shared_bytes() const { return {data() + text_at_, shared}; }
  std::string_view own_bytes(std::uint32_t slot) const {
    const std::size_t begin = slot == 0 ? 0 : own_end(slot - 1);
    return {data() + text_at_ + shared + begin, own_end(slot) - begin};
  }
  std::string key(std::uint32_t slot) const { return (*this)[slot].key(); }
  std::size_t key_size(std::uint32_t slot) const { return shared + own_bytes(slot).size(); }
  HistoryView history(std::uint32_t slot) const;
  LeafKey operator[](std::uint32_t slot) const {
    return {shared_bytes(), own_bytes(slot), history(slot)};
  }
  std::vector<LeafKey> unpack() const;

  bool is_live(std::uint32_t slot) const { return (live_ >> slot & 1) != 0; }
  Revision newest() const { return newest_; }
  // Of the keys in [first, last).
  KeyUsage usage(std::uint32_t first, std::uint32_t last) const;
  NodeSummary summarize() const;

  // Gives the key in `slot` another history, in place. Returns false, with nothing done, if there
  // is no room for it. The leaf must not be published.
  bool change(std::uint32_t slot, const HistoryView& history);
  // New leaves: with another history of one key, at least as long as the old one; with one more
  // key.
  PackedLeaf* with_change(std::uint64_t version, std::uint32_t slot,
                          const HistoryView& history) const;
  PackedLeaf* with_key(std::uint64_t version, std::uint32_t slot, std::string_view key,
                       const HistoryView& history) const;

  // What the keys would take beside `shared_bytes` of them.
  std::size_t own_bytes_beside(std::size_t shared_bytes) const {
    return own_total() + count * (shared - shared_bytes);
  }
  // Of the whole block.
  std::size_t block_bytes() const { return text_at_ + shared + own_total() + kWordRoom; }

 private:
  // Of a row; `kAge` is how many revisions ago the key was created, `kVersion` one less than that.
  enum Field : std::uint8_t { kModified, kSub, kAge, kVersion, kValueBytes, kLease, kSum };
  static constexpr std::size_t kFields = 7;
  using Numbers = std::array<std::uint64_t, kFields>;
  struct Earlier {
    History* history;
    std::uint32_t count;
  };
  // So that any number can be read and written as 8 bytes.
  static constexpr std::size_t kWordRoom = 8;

  explicit PackedLeaf(std::uint64_t version) : IndexNode(version, true) {}
  static Numbers numbers_of(const KeyChange& change, Revision base);
  static PackedLeaf* allocate(const PackedLeaf& head, std::size_t block_bytes);

  const char* data() const { return reinterpret_cast<const char*>(this); }
  char* data() { return reinterpret_cast<char*>(this); }
  const Earlier* earlier() const { return reinterpret_cast<const Earlier*>(this + 1); }
  Earlier* earlier() { return reinterpret_cast<Earlier*>(this + 1); }
  // Its place among the earlier changes.
  std::uint32_t earlier_place(std::uint32_t slot) const {
    return static_cast<std::uint32_t>(std::popcount(several_ & ((std::uint64_t{1} << slot) - 1)));
  }
  bool has_earlier(std::uint32_t slot) const { return (several_ >> slot & 1) != 0; }
  std::size_t own_end(std::uint32_t slot) const {
    const char* const ends = data() + ends_at_;
    if (end_width_ == 4) return reinterpret_cast<const std::uint32_t*>(ends)[slot];
    return reinterpret_cast<const std::uint16_t*>(ends)[slot];
  }
  std::size_t own_total() const { return count == 0 ? 0 : own_end(count - 1u); }
  void set_own_end(std::uint32_t slot, std::size_t end);
  std::size_t row_width() const { return field_at_[kFields]; }
  std::uint64_t mask(std::size_t field) const;
  void lay_out(const Numbers& most, std::size_t own_total);
  bool fits(const Numbers& numbers) const;
  void set_row(std::uint32_t slot, const Numbers& numbers);
  void set_live(std::uint32_t slot, bool live);

  std::uint8_t end_width_ = 2;  // 2 or 4
  std::uint64_t live_ = 0;      // bit i: key i exists
  std::uint64_t several_ = 0;   // bit i: key i has earlier changes
  Revision base_;               // rows have the distance of a main revision from it
  Revision newest_;
  std::uint16_t ends_at_ = 0;
  std::uint16_t rows_at_ = 0;
  std::uint16_t text_at_ = 0;
  // Where each number of a row begins; the last is the width of a row.
  std::array<std::uint8_t, kFields + 1> field_at_{};
};

}  // namespace etcd::mvcc
