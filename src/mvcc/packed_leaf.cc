#include "mvcc/packed_leaf.h"

#include <algorithm>
#include <limits>
#include <new>

#include "base/check.h"

namespace etcd::mvcc {

namespace {

// The last end that 2 bytes hold.
constexpr std::size_t kMostShort = std::numeric_limits<std::uint16_t>::max();

// Widths that a number in a row may have. The first is for zero everywhere. The others leave room
// for numbers that grow with each write, so that a leaf rarely has to be laid out again.
constexpr std::array<std::array<std::uint8_t, 4>, 7> kWidths = {{{3, 4, 8, 8},
                                                                 {0, 1, 4, 4},
                                                                 {0, 3, 4, 8},
                                                                 {0, 1, 4, 8},
                                                                 {0, 2, 3, 4},
                                                                 {0, 4, 8, 8},
                                                                 {4, 4, 4, 4}}};

// Of numbers with that many bytes.
constexpr std::array<std::uint64_t, 9> kMasks = {0,
                                                 0xff,
                                                 0xffff,
                                                 0xffffff,
                                                 0xffffffff,
                                                 0xffffffffff,
                                                 0xffffffffffff,
                                                 0xffffffffffffff,
                                                 ~std::uint64_t{0}};

std::uint64_t load_word(const char* from) {
  std::uint64_t word;
  std::memcpy(&word, from, sizeof word);
  return word;
}

void store_word(char* to, std::uint64_t word) {
  std::memcpy(to, &word, sizeof word);
}

// Of a key's own bytes. May read up to 8 bytes behind them.
std::uint64_t own_word(std::string_view own) {
  const std::size_t size = std::min(own.size(), sizeof(std::uint64_t));
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the mask applies the size.
  return __builtin_bswap64(load_word(own.data()) & kMasks[size]);
}

// `bits` with one more at `place`; those from there on move up.
std::uint64_t with_bit(std::uint64_t bits, std::uint32_t place, bool bit) {
  const std::uint64_t below = bits & ((std::uint64_t{1} << place) - 1);
  return below | (bits - below) << 1 | std::uint64_t{bit} << place;
}

// All but the first `shared` bytes of a key.
char* copy_own_bytes(char* to, const LeafKey& key, std::size_t shared) {
  const std::string_view head = key.head.substr(std::min(shared, key.head.size()));
  const std::string_view tail =
      key.tail.substr(std::max(shared, key.head.size()) - key.head.size());
  to = std::copy(head.begin(), head.end(), to);
  return std::copy(tail.begin(), tail.end(), to);
}

}  // namespace

PackedLeaf::Numbers PackedLeaf::numbers_of(const KeyChange& change, Revision base) {
  const auto number = [](std::int64_t value) { return static_cast<std::uint64_t>(value); };
  const KeyState& state = change.state;
  const std::uint64_t modified = number(state.modified.main.value) - number(base.value);
  const std::uint64_t sub = number(state.modified.sub);
  if (change.tombstone) return {modified, sub, 0, 0, 0, 0, 0};
  const std::uint64_t age = number(state.modified.main.value) - number(state.created.value);
  return {
      modified, sub, age, number(state.version) - 1, change.value_bytes, number(change.lease.value),
      state.sum};
}

PackedLeaf* PackedLeaf::pack(std::uint64_t born, std::span<const LeafKey> keys) {
  CHECK(keys.size() <= kLeafKeys, keys.size());
  PackedLeaf head(born);
  const std::string first = keys.empty() ? std::string() : keys.front().key();
  if (!keys.empty()) {
    head.shared = static_cast<std::uint32_t>(shared_prefix(first, keys.back().key()));
  }
  head.base_ = keys.empty() ? Revision(0) : kNeverDropped;
  for (const LeafKey& key : keys) {
    const Revision main = key.history.newest.state.modified.main;
    head.base_ = std::min(head.base_, main);
    head.newest_ = std::max(head.newest_, main);
    head.several_ |= std::uint64_t{key.history.earlier_count > 0} << head.count;
    head.live_ |= std::uint64_t{!key.history.newest.tombstone} << head.count;
    ++head.count;
  }
  Numbers most{};
  std::size_t own_total = 0;
  for (const LeafKey& key : keys) {
    const Numbers numbers = numbers_of(key.history.newest, head.base_);
#pragma GCC unroll kFields  // so the numbers stay in registers
    for (std::size_t i = 0; i < kFields; ++i) most[i] |= numbers[i];
    own_total += key.size() - head.shared;
  }
  head.lay_out(most, own_total);

  PackedLeaf* leaf = allocate(head, head.text_at_ + head.shared + own_total + kWordRoom);
  std::size_t end = 0;
  std::uint32_t slot = 0;
  Earlier* earlier = leaf->earlier();
  for (const LeafKey& key : keys) {
    if (key.history.earlier_count > 0)
      *earlier++ = {key.history.earlier, key.history.earlier_count};
    leaf->set_own_end(slot++, end += key.size() - head.shared);
  }
  // Each word spills over into the next number, and the last one into the text, which follows.
  char* row = leaf->data() + head.rows_at_;
  for (const LeafKey& key : keys) {
    const Numbers numbers = numbers_of(key.history.newest, head.base_);
#pragma GCC unroll kFields
    for (std::size_t i = 0; i < kFields; ++i) store_word(row + head.field_at_[i], numbers[i]);
    row += head.row_width();
  }
  char* text = std::copy_n(first.data(), head.shared, leaf->data() + leaf->text_at_);
  for (const LeafKey& key : keys) text = copy_own_bytes(text, key, head.shared);
  return leaf;
}

void PackedLeaf::free(void* leaf) {
  ::operator delete(leaf);
}

// Chooses widths that hold the largest numbers.
void PackedLeaf::lay_out(const Numbers& most, std::size_t own_total) {
  for (std::size_t i = 0; i < kFields; ++i) {
    const auto holds = [&](std::uint8_t width) { return most[i] <= kMasks[width]; };
    field_at_[i + 1] =
        static_cast<std::uint8_t>(field_at_[i] + *std::ranges::find_if(kWidths[i], holds));
  }
  end_width_ = own_total <= kMostShort ? 2 : 4;
  ends_at_ = static_cast<std::uint16_t>(
      sizeof(PackedLeaf) + sizeof(Earlier) * static_cast<std::size_t>(std::popcount(several_)));
  rows_at_ = static_cast<std::uint16_t>(ends_at_ + count * end_width_);
  text_at_ = static_cast<std::uint16_t>(rows_at_ + count * row_width());
}

// A leaf that begins as `head` does; the caller fills the rest.
PackedLeaf* PackedLeaf::allocate(const PackedLeaf& head, std::size_t block_bytes) {
  return new (::operator new(block_bytes)) PackedLeaf(head);
}

void PackedLeaf::set_own_end(std::uint32_t slot, std::size_t end) {
  char* const ends = data() + ends_at_;
  if (end_width_ == 4) {
    reinterpret_cast<std::uint32_t*>(ends)[slot] = static_cast<std::uint32_t>(end);
  } else {
    reinterpret_cast<std::uint16_t*>(ends)[slot] = static_cast<std::uint16_t>(end);
  }
}

std::uint64_t PackedLeaf::mask(std::size_t field) const {
  return kMasks[static_cast<std::size_t>(field_at_[field + 1] - field_at_[field])];
}

NodePosition PackedLeaf::find(std::string_view key) const {
  const int order = key.substr(0, shared).compare(shared_bytes());
  if (order != 0) return {order < 0 ? 0u : count, false};
  const std::string_view own = key.substr(shared);
  const std::uint64_t word = word_at(own, 0);
  std::uint32_t begin = 0;
  for (std::uint32_t end = count; begin < end;) {
    const std::uint32_t middle = begin + (end - begin) / 2;
    const std::string_view other = own_bytes(middle);
    const std::uint64_t other_word = own_word(other);
    // Equal words leave keys that are longer, or that end in zero bytes.
    const int differs = other_word == word ? other.compare(own) : other_word < word ? -1 : 1;
    if (differs == 0) return {middle, true};
    if (differs < 0) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return {begin, false};
}

HistoryView PackedLeaf::history(std::uint32_t slot) const {
  const char* row = data() + rows_at_ + slot * row_width();
  const auto number = [&](Field field) {
    return static_cast<std::int64_t>(load_word(row + field_at_[field]) & mask(field));
  };
  const std::int64_t main = add_wrapping(base_.value, number(kModified));
  const RevisionPair modified{Revision(main), number(kSub)};
  const Earlier before = has_earlier(slot) ? earlier()[earlier_place(slot)] : Earlier{nullptr, 0};
  if (!is_live(slot)) return {next_tombstone(modified), before.history, before.count};
  // Wraps as numbers_of() does.
  const auto created = static_cast<std::int64_t>(static_cast<std::uint64_t>(main) -
                                                 static_cast<std::uint64_t>(number(kAge)));
  const KeyState state{modified, Revision(created), add_wrapping(number(kVersion), 1),
                       static_cast<std::uint32_t>(number(kSum))};
  return {{state, false, static_cast<std::uint32_t>(number(kValueBytes)), LeaseId(number(kLease))},
          before.history,
          before.count};
}

std::vector<LeafKey> PackedLeaf::unpack() const {
  std::vector<LeafKey> keys;
  keys.reserve(count + 1u);
  for (std::uint32_t i = 0; i < count; ++i) keys.push_back((*this)[i]);
  return keys;
}

KeyUsage PackedLeaf::usage(std::uint32_t first, std::uint32_t last) const {
  KeyUsage sum;
  const char* row = data() + rows_at_ + first * row_width() + field_at_[kValueBytes];
  for (std::uint32_t i = first; i < last; ++i, row += row_width()) {
    if (has_earlier(i)) {
      sum += usage_of(key_size(i), history(i));
      continue;
    }
    const auto size = static_cast<std::int64_t>(key_size(i) + (load_word(row) & mask(kValueBytes)));
    sum += {is_live(i), 1, size, is_live(i) ? size : 0};
  }
  return sum;
}

NodeSummary PackedLeaf::summarize() const {
  NodeSummary summary{usage(0, count), newest_, kNeverDropped};
  for (std::uint32_t i = 0; i < count; ++i) {
    if (is_live(i) && !has_earlier(i)) continue;  // a compaction keeps the only put of a key
    summary.droppable_from = std::min(summary.droppable_from, history(i).droppable_from());
  }
  return summary;
}

bool PackedLeaf::fits(const Numbers& numbers) const {
  for (std::size_t i = 0; i < kFields; ++i) {
    if (numbers[i] > mask(i)) return false;
  }
  return true;
}

// Leaves what lies behind the row as it is.
void PackedLeaf::set_row(std::uint32_t slot, const Numbers& numbers) {
  char* row = data() + rows_at_ + slot * row_width();
  for (std::size_t i = 0; i < kFields; ++i) {
    char* at = row + field_at_[i];
    store_word(at, (load_word(at) & ~mask(i)) | numbers[i]);
  }
}

void PackedLeaf::set_live(std::uint32_t slot, bool live) {
  live_ = (live_ & ~(std::uint64_t{1} << slot)) | std::uint64_t{live} << slot;
}

bool PackedLeaf::change(std::uint32_t slot, const HistoryView& history) {
  const Numbers numbers = numbers_of(history.newest, base_);
  if (has_earlier(slot) != (history.earlier_count > 0) || !fits(numbers)) return false;
  if (has_earlier(slot)) earlier()[earlier_place(slot)] = {history.earlier, history.earlier_count};
  set_row(slot, numbers);
  set_live(slot, !history.newest.tombstone);
  newest_ = std::max(newest_, history.newest.state.modified.main);
  return true;
}

PackedLeaf* PackedLeaf::with_change(std::uint64_t version, std::uint32_t slot,
                                    const HistoryView& history) const {
  const bool has_more = history.earlier_count > 0 && !has_earlier(slot);
  if (!fits(numbers_of(history.newest, base_))) {
    std::vector<LeafKey> keys = unpack();
    keys[slot].history = history;
    return pack(version, keys);
  }
  // A copy, with room for the earlier changes of the key.
  const std::size_t added = has_more ? sizeof(Earlier) : 0;
  PackedLeaf* copy = allocate(*this, block_bytes() + added);
  copy->born = version;
  const char* const from = data() + sizeof(PackedLeaf) + earlier_place(slot) * sizeof(Earlier);
  char* const to = copy->data() + (from - data());
  std::copy(data() + sizeof(PackedLeaf), from, copy->data() + sizeof(PackedLeaf));
  std::copy(from, data() + block_bytes(), to + added);
  if (has_more) {
    copy->several_ |= std::uint64_t{1} << slot;
    copy->ends_at_ = static_cast<std::uint16_t>(ends_at_ + added);
    copy->rows_at_ = static_cast<std::uint16_t>(rows_at_ + added);
    copy->text_at_ = static_cast<std::uint16_t>(text_at_ + added);
  }
  CHECK(copy->change(slot, history));
  return copy;
}

PackedLeaf* PackedLeaf::with_key(std::uint64_t version, std::uint32_t slot, std::string_view key,
                                 const HistoryView& history) const {
  CHECK(count < kLeafKeys);
  const Numbers numbers = numbers_of(history.newest, base_);
  const bool shares = count > 0 && key.starts_with(shared_bytes());
  const std::size_t added = shares ? key.size() - shared : 0;
  const bool is_short = end_width_ == 4 || own_total() + added <= kMostShort;
  if (!shares || !is_short || !fits(numbers) || history.earlier_count > 0) {
    std::vector<LeafKey> keys = unpack();
    keys.insert(keys.begin() + slot, {key, {}, history});
    return pack(version, keys);
  }
  PackedLeaf* larger = allocate(*this, block_bytes() + end_width_ + row_width() + added);
  larger->born = version;
  larger->count = static_cast<std::uint16_t>(count + 1);
  larger->live_ = with_bit(live_, slot, false);
  larger->several_ = with_bit(several_, slot, false);
  larger->rows_at_ = static_cast<std::uint16_t>(rows_at_ + end_width_);
  larger->text_at_ = static_cast<std::uint16_t>(text_at_ + end_width_ + row_width());
  const std::size_t begin = slot == 0 ? 0 : own_end(slot - 1);
  const char* row = data() + rows_at_ + slot * row_width();
  const char* own = data() + text_at_ + shared + begin;
  std::copy(data() + sizeof(PackedLeaf), data() + ends_at_ + slot * end_width_,
            larger->data() + sizeof(PackedLeaf));
  larger->set_own_end(slot, begin + added);
  for (std::uint32_t i = slot; i < count; ++i) larger->set_own_end(i + 1, own_end(i) + added);
  char* to = std::copy(data() + rows_at_, row, larger->data() + larger->rows_at_) + row_width();
  to = std::copy(row, own, to);
  to = std::copy(key.begin() + shared, key.end(), to);
  std::copy(own, data() + block_bytes(), to);
  CHECK(larger->change(slot, history));
  return larger;
}

}  // namespace etcd::mvcc
