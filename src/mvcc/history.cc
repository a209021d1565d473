#include "mvcc/history.h"

#include <algorithm>
#include <new>

#include "base/plant.h"

namespace etcd::mvcc {

namespace {

// The lowest compaction that drops a tombstone at `main`.
Revision tombstone_dropped_from(Revision main) {
  return PLANTED(compaction_drops_its_tombstone) ? main : main.next();
}

}  // namespace

static_assert(sizeof(History::Entry) == 24);
static_assert(sizeof(History) % alignof(History::Entry) == 0);

KeyChange next_put(const KeyChange* before, RevisionPair revision, std::uint32_t value_bytes,
                   LeaseId lease) {
  if (before == nullptr || before->tombstone)
    return {{revision, revision.main, 1}, false, value_bytes, lease};
  const KeyState state{revision, before->state.created, add_wrapping(before->state.version, 1)};
  return {state, false, value_bytes, lease};
}

std::size_t History::bytes(std::uint32_t capacity) {
  return sizeof(History) + capacity * (sizeof(Entry) + sizeof(std::uint32_t));
}

History* History::make(std::uint64_t born, std::uint32_t capacity) {
  return new (::operator new(bytes(capacity))) History(born, capacity);
}

void History::free(void* history) {
  ::operator delete(history);
}

KeyState History::state_of(std::uint32_t index) const {
  const Entry& entry = entries()[index];
  const std::uint32_t puts_before = index - entry.generation;
  const RevisionPair modified = entry.id().revision;
  const std::uint32_t sum = sums()[index];
  if (entry.generation > 0)
    return {modified, entries()[entry.generation].main, 1 + puts_before, sum};
  return {modified, base_created_, add_wrapping(base_version_, puts_before), sum};
}

KeyChange History::change(std::uint32_t index) const {
  const Entry& entry = entries()[index];
  if (entry.tombstone != 0) return next_tombstone(entry.id().revision);
  const std::uint64_t before = index > 0 ? entries()[index - 1].total_value_bytes : 0;
  const auto value_bytes = static_cast<std::uint32_t>(entry.total_value_bytes - before);
  return {state_of(index), false, value_bytes, {}};
}

void History::set(std::uint32_t index, const KeyChange& change) {
  const Entry* before = index > 0 ? &entries()[index - 1] : nullptr;
  if (before == nullptr) {
    base_created_ = change.state.created;
    base_version_ = change.state.version;
  }
  const bool begins = before == nullptr || before->tombstone != 0;
  const std::uint64_t bytes_before = before == nullptr ? 0 : before->total_value_bytes;
  entries()[index] = {.main = change.state.modified.main,
                      .sub = static_cast<std::uint32_t>(change.state.modified.sub) & 0x7fffffffu,
                      .tombstone = change.tombstone ? 1u : 0u,
                      .generation = begins ? index : before->generation,
                      .total_value_bytes = bytes_before + change.value_bytes};
  sums()[index] = change.state.sum;
}

void History::copy(const History& other, std::uint32_t count) {
  base_created_ = other.base_created_;
  base_version_ = other.base_version_;
  std::copy_n(other.entries(), count, entries());
  std::copy_n(other.sums(), count, sums());
}

std::optional<std::uint32_t> HistoryView::find(Revision at) const {
  if (newest.state.modified.main <= at) return earlier_count;
  std::uint32_t begin = 0;
  for (std::uint32_t end = earlier_count; begin < end;) {
    const std::uint32_t middle = begin + (end - begin) / 2;
    if ((*earlier)[middle].main <= at) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  return begin == 0 ? std::nullopt : std::optional(begin - 1);
}

std::optional<KeyState> HistoryView::state(Revision at) const {
  const auto index = find(at);
  if (!index || (*this)[*index].tombstone) return std::nullopt;
  return state_of(*index);
}

std::uint32_t HistoryView::dropped_by_compaction(Revision at) const {
  const auto index = find(at);
  if (!index) return 0;
  const ChangeId change = (*this)[*index];
  return *index + (change.tombstone && tombstone_dropped_from(change.revision.main) <= at ? 1 : 0);
}

// The first change goes with the second, or by itself if it is a deletion.
Revision HistoryView::droppable_from() const {
  const ChangeId first = (*this)[0];
  const Revision main = first.revision.main;
  const Revision alone = first.tombstone ? tombstone_dropped_from(main) : kNeverDropped;
  return size() == 1 ? alone : std::min(alone, (*this)[1].revision.main);
}

std::uint64_t HistoryView::total_value_bytes() const {
  const std::uint64_t before =
      earlier_count == 0 ? 0 : (*earlier)[earlier_count - 1].total_value_bytes;
  return before + newest.value_bytes;
}

}  // namespace etcd::mvcc
