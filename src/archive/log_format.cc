#include "archive/log_format.h"

#include <utility>

#include "base/wire.h"
#include "bolt/schema.h"

namespace etcd::archive {

namespace {

using base::WireField;
using base::WireReader;
using base::WireType;
using base::WireWriter;

constexpr std::uint32_t kLogDeltas = 1;

namespace delta_field {
constexpr std::uint32_t kFrom = 1, kTo = 2, kMoments = 3, kChanges = 4, kWrites = 5, kWhole = 6;
constexpr std::uint32_t kChain = 7, kTerm = 8, kCompacted = 9;
}  // namespace delta_field
namespace moment_field {
constexpr std::uint32_t kTimeMs = 1, kRevision = 2, kSinceMs = 3;
}
namespace change_field {
constexpr std::uint32_t kMain = 1, kSub = 2, kDeleted = 3, kKeyValue = 4;
}
namespace write_field {
constexpr std::uint32_t kBucket = 1, kKey = 2, kValue = 3, kRevision = 4;
}

std::size_t bytes_field_size(std::size_t size) {
  return 1 + base::varint_size(size) + size;
}

std::string moment_bytes(const Moment& moment) {
  std::string bytes;
  WireWriter writer(bytes);
  writer.int64_if(moment_field::kTimeMs, moment.time_ms);
  writer.int64_if(moment_field::kRevision, moment.revision.value);
  writer.int64_if(moment_field::kSinceMs, moment.since_ms);
  return bytes;
}

std::size_t number_size(std::int64_t number) {
  return number == 0 ? 0 : 1 + base::varint_size(static_cast<std::uint64_t>(number));
}

std::size_t size_of(const mvcc::Change& change) {
  const RevisionPair& revision = change.id.revision;
  return number_size(revision.main.value) + number_size(revision.sub) +
         number_size(change.id.tombstone) + bytes_field_size(change.kv.size());
}

void append(std::string& out, const mvcc::Change& change) {
  WireWriter writer(out);
  writer.bytes_header(delta_field::kChanges, size_of(change));
  writer.int64_if(change_field::kMain, change.id.revision.main.value);
  writer.int64_if(change_field::kSub, change.id.revision.sub);
  writer.bool_if(change_field::kDeleted, change.id.tombstone);
  writer.bytes(change_field::kKeyValue, change.kv);
}

std::size_t size_of(const BucketWrite& write) {
  return bytes_field_size(write.bucket.size()) + bytes_field_size(write.key.size()) +
         (write.value ? bytes_field_size(write.value->size()) : 0) +
         number_size(write.revision.value);
}

void append(std::string& out, const BucketWrite& write) {
  WireWriter writer(out);
  writer.bytes_header(delta_field::kWrites, size_of(write));
  writer.bytes(write_field::kBucket, write.bucket);
  writer.bytes(write_field::kKey, write.key);
  if (write.value) writer.bytes(write_field::kValue, *write.value);
  writer.int64_if(write_field::kRevision, write.revision.value);
}

template <typename Records>
std::size_t total_size(const Records& records) {
  std::size_t total = 0;
  for (const auto& record : records) total += bytes_field_size(size_of(record));
  return total;
}

Error damaged_log(const char* why) {
  return {Errc::kCorrupt, std::string("damaged log: ") + why};
}

// Calls `take` with each field whose type and number mean something to it.
template <typename Take>
Status read_fields(std::string_view bytes, Take take) {
  WireReader reader(bytes);
  while (const auto field = reader.next()) TRY(take(*field));
  if (reader.failed()) return fail(damaged_log("malformed protobuf"));
  return {};
}

bool is_number(const WireField& field, std::uint32_t number) {
  return field.number == number && field.type == WireType::kVarint;
}
bool is_bytes(const WireField& field, std::uint32_t number) {
  return field.number == number && field.type == WireType::kBytes;
}

Result<Moment> read_moment(std::string_view bytes) {
  Moment moment;
  TRY(read_fields(bytes, [&](const WireField& field) -> Status {
    if (is_number(field, moment_field::kTimeMs)) moment.time_ms = field.as_int64();
    if (is_number(field, moment_field::kRevision)) moment.revision.value = field.as_int64();
    if (is_number(field, moment_field::kSinceMs)) moment.since_ms = field.as_int64();
    return {};
  }));
  if (moment.time_ms < 0 || moment.since_ms < 0) return fail(damaged_log("a negative time"));
  return moment;
}

Result<mvcc::Change> read_change(std::string_view bytes) {
  mvcc::Change change;
  TRY(read_fields(bytes, [&](const WireField& field) -> Status {
    mvcc::ChangeId& id = change.id;
    if (is_number(field, change_field::kMain)) id.revision.main.value = field.as_int64();
    if (is_number(field, change_field::kSub)) id.revision.sub = field.as_int64();
    if (is_number(field, change_field::kDeleted)) id.tombstone = field.as_bool();
    if (is_bytes(field, change_field::kKeyValue)) change.kv = field.bytes;
    return {};
  }));
  if (change.id.revision.main.value < 0 || change.id.revision.sub < 0)
    return fail(damaged_log("a negative revision"));
  return change;
}

Result<BucketWrite> read_write(std::string_view bytes) {
  BucketWrite write;
  TRY(read_fields(bytes, [&](const WireField& field) -> Status {
    if (is_bytes(field, write_field::kBucket)) write.bucket = field.bytes;
    if (is_bytes(field, write_field::kKey)) write.key = field.bytes;
    if (is_bytes(field, write_field::kValue)) write.value = field.bytes;
    if (is_number(field, write_field::kRevision)) write.revision.value = field.as_int64();
    return {};
  }));
  if (write.bucket.empty() || write.key.empty())
    return fail(damaged_log("a write without bucket or key"));
  if (write.bucket == bolt::schema::kKey) return fail(damaged_log("a change without a revision"));
  return write;
}

Status read_delta_field(Delta& delta, const WireField& field) {
  if (is_number(field, delta_field::kFrom)) delta.from.value = field.varint;
  if (is_number(field, delta_field::kTo)) delta.to.value = field.varint;
  if (is_number(field, delta_field::kWhole)) delta.whole = field.as_bool();
  if (is_number(field, delta_field::kChain)) delta.chain = field.varint;
  if (is_number(field, delta_field::kTerm)) delta.term.value = field.varint;
  if (is_number(field, delta_field::kCompacted)) delta.compacted.value = field.as_int64();
  if (is_bytes(field, delta_field::kMoments)) {
    TRY_ASSIGN(const Moment moment, read_moment(field.bytes));
    delta.moments.push_back(moment);
  }
  if (is_bytes(field, delta_field::kWrites)) {
    TRY_ASSIGN(const BucketWrite write, read_write(field.bytes));
    delta.writes.push_back(write);
  }
  if (is_bytes(field, delta_field::kChanges)) {
    TRY_ASSIGN(const mvcc::Change change, read_change(field.bytes));
    const bool ascends =
        delta.changes.empty() || delta.changes.back().id.revision < change.id.revision;
    if (!ascends) return fail(damaged_log("revisions that do not ascend"));
    delta.changes.push_back(change);
  }
  return {};
}

Result<Delta> read_delta(std::string_view bytes, Changes changes) {
  Delta delta;
  TRY(read_fields(bytes, [&](const WireField& field) {
    const bool skips = changes == Changes::kSkip && field.number == delta_field::kChanges;
    return skips ? Status() : read_delta_field(delta, field);
  }));
  if (delta.compacted < Revision(0)) return fail(damaged_log("a negative revision"));
  if (delta.from >= delta.to) return fail(damaged_log("a delta that leads nowhere"));
  return delta;
}

}  // namespace

// The size is computed first, so that megabytes are written once and where they stay.
void append_delta(std::string& log, const Delta& delta) {
  std::string head;
  WireWriter head_writer(head);
  head_writer.varint_if(delta_field::kFrom, delta.from.value);
  head_writer.varint_if(delta_field::kTo, delta.to.value);
  head_writer.varint_if(delta_field::kChain, delta.chain);
  head_writer.varint_if(delta_field::kTerm, delta.term.value);
  head_writer.int64_if(delta_field::kCompacted, delta.compacted.value);
  for (const Moment& moment : delta.moments)
    head_writer.bytes(delta_field::kMoments, moment_bytes(moment));
  const std::size_t size =
      head.size() + total_size(delta.changes) + total_size(delta.writes) + number_size(delta.whole);
  log.reserve(log.size() + bytes_field_size(size));
  WireWriter(log).bytes_header(kLogDeltas, size);
  log += head;
  for (const mvcc::Change& change : delta.changes) append(log, change);
  for (const BucketWrite& write : delta.writes) append(log, write);
  WireWriter(log).bool_if(delta_field::kWhole, delta.whole);
}

Result<std::vector<Delta>> read_log(std::string_view log, Changes changes) {
  std::vector<Delta> deltas;
  TRY(read_fields(log, [&](const WireField& field) -> Status {
    if (!is_bytes(field, kLogDeltas)) return {};
    auto delta = read_delta(field.bytes, changes);
    if (!delta) return fail(delta.error());
    deltas.push_back(std::move(*delta));
    return {};
  }));
  return deltas;
}

}  // namespace etcd::archive
