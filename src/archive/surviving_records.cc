#include "archive/surviving_records.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <string_view>

#include "mvcc/key_value.h"
#include "mvcc/revision_key.h"

namespace etcd::archive {

namespace {

constexpr std::size_t kRecordsPerQuestion = 10'000;
constexpr std::size_t kFirstSlots = 1024;

// The hashes of keys, as far as they are below a limit. The limit falls when the table is full.
class KeyHashes {
 public:
  KeyHashes(std::uint64_t from, std::size_t max_keys)
      : from_(from), max_keys_(max_keys), slots_(kFirstSlots) {}

  // False if it is there already, or outside of the limits.
  bool insert(std::uint64_t hash) {
    if (hash < from_ || hash > to_) return false;
    std::uint64_t& slot = slot_of(hash);
    if (slot == hash) return false;
    slot = hash;
    if (++count_ * 2 > slots_.size()) grow_or_narrow();
    return true;
  }
  std::uint64_t to() const { return to_; }

 private:
  std::uint64_t& slot_of(std::uint64_t hash) {
    std::size_t i = hash & (slots_.size() - 1);
    while (slots_[i] != 0 && slots_[i] != hash) i = (i + 1) & (slots_.size() - 1);
    return slots_[i];
  }
  void grow_or_narrow() {
    const bool may_grow = slots_.size() < 2 * max_keys_;
    if (!may_grow) to_ = from_ + (to_ - from_) / 2;
    std::vector<std::uint64_t> before(may_grow ? 2 * slots_.size() : slots_.size());
    before.swap(slots_);
    count_ = 0;
    for (const std::uint64_t hash : before) {
      if (hash == 0 || hash > to_) continue;
      slot_of(hash) = hash;
      ++count_;
    }
  }

  std::uint64_t from_;
  std::uint64_t to_ = std::numeric_limits<std::uint64_t>::max();
  std::size_t max_keys_;
  std::size_t count_ = 0;
  std::vector<std::uint64_t> slots_;  // 0: free
};

std::uint64_t hash_of_key(std::string_view key) {
  return std::max<std::uint64_t>(std::hash<std::string_view>()(key), 1);
}

}  // namespace

Result<SurvivingRecords> SurvivingRecords::find(const bolt::BucketView& keys, Revision revision,
                                                const Progress& progress, std::size_t max_keys) {
  SurvivingRecords found;
  // Each round finds the keys with hashes from `from` on, as many as the table holds.
  for (std::uint64_t from = 1; from != 0;) {
    KeyHashes known(from, max_keys);
    found.count_ = 0;
    bolt::Cursor cursor = keys.cursor();
    for (cursor.last(); cursor.valid(); cursor.prev()) {
      TRY_ASSIGN(const mvcc::ChangeId change, mvcc::parse_revision_key(cursor.key()));
      if (change.revision.main > revision) continue;
      const std::size_t place = found.count_++;
      if (place == found.survives_.size()) found.survives_.push_back(false);
      TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(cursor.value()));
      if (known.insert(hash_of_key(kv.key)) && !change.tombstone)
        found.survives_[place] = found.any_ = true;
      if (found.count_ % kRecordsPerQuestion == 0) TRY(progress(0, 0));
    }
    TRY(cursor.status());
    from = known.to() + 1;
  }
  return found;
}

}  // namespace etcd::archive
