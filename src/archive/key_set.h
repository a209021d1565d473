// KeySet: a set of keys that lie elsewhere, such as in a mapped db. It takes 16 bytes a slot, and
// at most three quarters of its slots are used.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

namespace etcd::archive {

class KeySet {
 public:
  // Returns how many keys fit into at most so many slots.
  static std::size_t capacity_of(std::size_t slots) { return std::bit_floor(slots) / 4 * 3; }

  std::size_t size() const { return size_; }
  bool contains(std::string_view key) const { return slots_[place_of(slot_for(key))].is_used(); }
  // The key must be new, and its bytes must outlive the set.
  void insert(std::string_view key) {
    if (++size_ > capacity_of(slots_.size())) {
      for (const Slot& slot : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
        if (slot.is_used()) slots_[place_of(slot)] = slot;
      }
    }
    const Slot slot = slot_for(key);
    slots_[place_of(slot)] = slot;
  }

 private:
  struct Slot {
    bool is_used() const { return hash != 0; }

    const char* bytes = nullptr;
    std::uint32_t size = 0;
    std::uint32_t hash = 0;
  };

  static Slot slot_for(std::string_view key) {
    const auto hash = static_cast<std::uint32_t>(std::hash<std::string_view>()(key));
    return {key.data(), static_cast<std::uint32_t>(key.size()), std::max(hash, 1U)};
  }
  // Returns the place of an equal key, or else the free place for this one.
  std::size_t place_of(const Slot& wanted) const {
    for (std::size_t place = wanted.hash;; ++place) {
      place &= slots_.size() - 1;
      const Slot& slot = slots_[place];
      if (!slot.is_used()) return place;
      if (slot.hash == wanted.hash &&
          std::string_view(slot.bytes, slot.size) == std::string_view(wanted.bytes, wanted.size))
        return place;
    }
  }

  std::vector<Slot> slots_ = std::vector<Slot>(64);
  std::size_t size_ = 0;
};

}  // namespace etcd::archive
