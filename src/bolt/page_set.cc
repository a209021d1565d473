#include "bolt/page_set.h"

#include <algorithm>
#include <bit>

#include "base/check.h"

namespace etcd::bolt {

std::uint64_t PageSet::word(std::uint64_t index) const {
  const std::uint64_t block = index / kBlockWords;
  if (block >= blocks_.size() || !blocks_[block]) return 0;
  return (*blocks_[block])[index % kBlockWords];
}

std::uint64_t& PageSet::word_to_change(std::uint64_t index) {
  const std::uint64_t block = index / kBlockWords;
  if (block >= blocks_.size()) blocks_.resize(block + 1);
  if (!blocks_[block]) blocks_[block] = std::make_unique<Block>();
  return (*blocks_[block])[index % kBlockWords];
}

template <typename Change>
void PageSet::for_each_mask(PageId first, std::uint64_t count, Change change) {
  for (std::uint64_t page = first.value, end = first.value + count; page < end;) {
    const std::uint64_t bit = page % kWordBits;
    const std::uint64_t bits = std::min(kWordBits - bit, end - page);
    const std::uint64_t ones = bits == kWordBits ? ~std::uint64_t{0} : (std::uint64_t{1} << bits) - 1;
    change(page / kWordBits, ones << bit);
    page += bits;
  }
}

bool PageSet::insert(PageId first, std::uint64_t count) {
  bool fresh = true;
  for_each_mask(first, count,
                [&](std::uint64_t index, std::uint64_t mask) { fresh = fresh && (word(index) & mask) == 0; });
  if (!fresh) return false;
  for_each_mask(first, count, [&](std::uint64_t index, std::uint64_t mask) { word_to_change(index) |= mask; });
  size_ += count;
  return true;
}

void PageSet::erase(PageId first, std::uint64_t count) {
  for_each_mask(first, count, [&](std::uint64_t index, std::uint64_t mask) {
    CHECK((word(index) & mask) == mask, first, count);
    word_to_change(index) &= ~mask;
  });
  size_ -= count;
}

bool PageSet::contains(PageId page) const {
  return (word(page.value / kWordBits) >> (page.value % kWordBits) & 1) != 0;
}

void PageSet::clear() {
  blocks_.clear();
  size_ = 0;
}

std::optional<PageId> PageSet::next(PageId from) const {
  std::uint64_t index = from.value / kWordBits;
  std::uint64_t bits = word(index) & (~std::uint64_t{0} << (from.value % kWordBits));
  while (bits == 0) {
    ++index;
    while (index % kBlockWords == 0 && index < words() && !blocks_[index / kBlockWords]) index += kBlockWords;
    if (index >= words()) return std::nullopt;
    bits = word(index);
  }
  return PageId(index * kWordBits + static_cast<std::uint64_t>(std::countr_zero(bits)));
}

PageId PageSet::next_absent(PageId from) const {
  std::uint64_t index = from.value / kWordBits;
  std::uint64_t bits = ~word(index) & (~std::uint64_t{0} << (from.value % kWordBits));
  while (bits == 0) bits = ~word(++index);
  return PageId(index * kWordBits + static_cast<std::uint64_t>(std::countr_zero(bits)));
}

PageId PageSet::run_before(PageId end) const {
  std::uint64_t begin = end.value;
  while (begin > 0) {
    const std::uint64_t last = begin - 1;
    const std::uint64_t absent = ~word(last / kWordBits) << (kWordBits - 1 - last % kWordBits);
    if (absent != 0) return PageId(begin - static_cast<std::uint64_t>(std::countl_zero(absent)));
    begin = last / kWordBits * kWordBits;
  }
  return PageId(0);
}

// Bit i says whether `count` (1 to 64) pages in a row begin with the word's page i.
std::uint64_t PageSet::run_starts(std::uint64_t index, std::uint64_t count) const {
  std::uint64_t low = word(index);
  std::uint64_t high = word(index + 1);
  for (std::uint64_t length = 1; length < count && low != 0;) {
    const std::uint64_t more = std::min(length, count - length);
    low &= low >> more | high << (kWordBits - more);
    high &= high >> more;
    length += more;
  }
  return low;
}

// Looks at 64 places at once: a file may have a hundred thousand holes that are too small.
std::optional<PageId> PageSet::find_run(std::uint64_t count, PageId from) const {
  while (const auto page = next(from)) {
    const std::uint64_t starts =
        run_starts(page->value / kWordBits, std::min(count, kWordBits)) >> page->value % kWordBits;
    if (starts == 0) {
      from = PageId((page->value / kWordBits + 1) * kWordBits);
      continue;
    }
    const PageId first(page->value + static_cast<std::uint64_t>(std::countr_zero(starts)));
    if (count <= kWordBits) return first;
    from = next_absent(first);
    if (from.value - first.value >= count) return first;
  }
  return std::nullopt;
}

void PageSet::unite(const PageSet& other) {
  for (std::uint64_t block = 0; block < other.blocks_.size(); ++block) {
    if (!other.blocks_[block]) continue;
    for (std::uint64_t i = 0; i < kBlockWords; ++i) {
      const std::uint64_t bits = (*other.blocks_[block])[i];
      if (bits == 0) continue;
      std::uint64_t& mine = word_to_change(block * kBlockWords + i);
      size_ += static_cast<std::uint64_t>(std::popcount(bits & ~mine));
      mine |= bits;
    }
  }
}

PageSet PageSet::extract(const PageSet& other) {
  PageSet common;
  const std::uint64_t blocks = std::min(blocks_.size(), other.blocks_.size());
  for (std::uint64_t block = 0; block < blocks; ++block) {
    if (!blocks_[block] || !other.blocks_[block]) continue;
    for (std::uint64_t i = 0; i < kBlockWords; ++i) {
      const std::uint64_t bits = (*blocks_[block])[i] & (*other.blocks_[block])[i];
      if (bits == 0) continue;
      (*blocks_[block])[i] &= ~bits;
      common.word_to_change(block * kBlockWords + i) |= bits;
      common.size_ += static_cast<std::uint64_t>(std::popcount(bits));
    }
  }
  size_ -= common.size_;
  return common;
}

}  // namespace etcd::bolt
