#include "mvcc/records_by_key.h"

#include <algorithm>
#include <cstring>

#include "base/wire.h"
#include "mvcc/index_node.h"
#include "mvcc/index_sort.h"

namespace etcd::mvcc {

namespace {

constexpr std::size_t kRunChunkBytes = std::size_t{16} << 10;
constexpr std::size_t kMaxNumberBytes = 9 * base::kMaxVarintBytes;  // Of one record.

// Numbers from a db may be anything, so differences wrap.
std::uint64_t revision_distance(Revision from, Revision to) {
  return static_cast<std::uint64_t>(to.value) - static_cast<std::uint64_t>(from.value);
}

Revision revision_before(Revision revision, std::uint64_t distance) {
  return Revision(static_cast<std::int64_t>(static_cast<std::uint64_t>(revision.value) - distance));
}

void pack_record(const IndexRecord& record, std::size_t shared, Revision base, std::string& out) {
  for (const std::uint64_t number :
       {std::uint64_t{shared}, std::uint64_t{record.key().size() - shared},
        revision_distance(record.main, base), std::uint64_t{record.sub} << 1 | record.tombstone,
        revision_distance(record.created, record.main), static_cast<std::uint64_t>(record.version),
        std::uint64_t{record.value_bytes}, static_cast<std::uint64_t>(record.lease().value)}) {
    number < 0x80 ? out.push_back(static_cast<char>(number)) : base::put_varint(out, number);
  }
  out.append(reinterpret_cast<const char*>(&record.sum), sizeof record.sum);
  out.append(record.key().substr(shared));
}

}  // namespace

void RecordsByKey::add(const IndexRecords& batch) {
  if (batch.empty()) return;
  auto run = std::make_unique<Run>(batch.back().main);
  std::string_view previous;
  for (const SortedRecord& sorted : sort_by_key(batch)) {
    const IndexRecord& record = batch[sorted.place];
    const std::size_t shared = shared_prefix(previous, record.key());
    const std::size_t max_bytes = kMaxNumberBytes + record.key().size() - shared;
    if (run->chunks.empty() || run->chunks.back().size() + max_bytes >= kRunChunkBytes)
      run->chunks.emplace_back().reserve(std::max(max_bytes, kRunChunkBytes - 1));
    pack_record(record, shared, run->base, run->chunks.back());
    previous = record.key();
  }
  run->read_next();
  runs_.push_back(std::move(run));
  std::ranges::push_heap(runs_, comes_later);
}

bool RecordsByKey::pop() {
  popped_key_ = front().key;
  if (!runs_.front()->read_next()) {
    runs_.front().swap(runs_.back());
    runs_.pop_back();
  }
  // Unlike std::pop_heap(), this ends at once while one run has the next keys.
  for (std::size_t at = 0, child = 1; child < runs_.size(); at = child, child = 2 * at + 1) {
    if (child + 1 < runs_.size() && comes_later(runs_[child], runs_[child + 1])) ++child;
    if (!comes_later(runs_[at], runs_[child])) break;
    runs_[at].swap(runs_[child]);
  }
  return !empty() && front().key == popped_key_;
}

bool RecordsByKey::comes_later(const std::unique_ptr<Run>& one, const std::unique_ptr<Run>& other) {
  const int order = one->record.key.compare(other->record.key);
  return order != 0 ? order > 0 : one->record.change.revision > other->record.change.revision;
}

bool RecordsByKey::Run::read_next() {
  if (offset == chunks.front().size()) {
    chunks.pop_front();
    offset = 0;
    if (chunks.empty()) return false;
  }
  std::string_view rest = std::string_view(chunks.front()).substr(offset);
  const auto number = [&rest] {
    std::uint64_t value = 0;
    base::read_varint(rest, value);
    return value;
  };
  record.key.resize(number());
  const std::size_t key_bytes = number();
  const Revision main = revision_before(base, number());
  const std::uint64_t sub = number();
  record.change = {{main, static_cast<std::int64_t>(sub >> 1)}, (sub & 1) != 0};
  record.created = revision_before(main, number());
  record.version = static_cast<std::int64_t>(number());
  record.value_bytes = static_cast<std::uint32_t>(number());
  record.lease = LeaseId(static_cast<std::int64_t>(number()));
  std::memcpy(&record.sum, rest.data(), sizeof record.sum);
  record.key.append(rest.substr(sizeof record.sum, key_bytes));
  offset = chunks.front().size() - (rest.size() - sizeof record.sum - key_bytes);
  return true;
}

}  // namespace etcd::mvcc
