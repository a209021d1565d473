#include "archive/log_format.h"

#include <cstring>
#include <utility>

#include "archive/field_stream.h"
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

Result<Delta> read_delta(std::string_view bytes, std::string_view wanted = {}) {
  const bool is_wanted = wanted.empty() || ::memmem(bytes.data(), bytes.size(), wanted.data(),
                                                    wanted.size()) != nullptr;
  Delta delta;
  TRY(read_fields(bytes, [&](const WireField& field) {
    const bool skips = !is_wanted && field.number == delta_field::kChanges;
    return skips ? Status() : read_delta_field(delta, field);
  }));
  if (delta.compacted < Revision(0)) return fail(damaged_log("a negative revision"));
  if (delta.from >= delta.to) return fail(damaged_log("a delta that leads nowhere"));
  return delta;
}

// Reads a large delta field by field, and visits it in parts.
class DeltaSplitter {
 public:
  DeltaSplitter(const VisitDelta& visit, const LogReading& reading)
      : visit_(visit), reading_(reading) {}

  Status read(FieldStream& stream, std::size_t size) {
    while (size > 0) {
      TRY_ASSIGN(const auto field, stream.peek());
      if (!field || field->size() > size) return fail(damaged_log("malformed protobuf"));
      TRY_ASSIGN(const std::string_view bytes, stream.take(field->size()));
      size -= bytes.size();
      TRY(add(*field, bytes));
    }
    part_ += writes_;
    TRY_ASSIGN(const Delta last, read_part());
    return visit_(last);
  }

 private:
  Status add(const FieldStream::Field& field, std::string_view bytes) {
    if (field.number == delta_field::kChanges) {
      return field.type == WireType::kBytes ? add_change(bytes) : Status();
    }
    if (field.number == delta_field::kWrites || field.number == delta_field::kWhole) {
      writes_ += bytes;
    } else if (field.number <= delta_field::kCompacted) {
      // Every release writes these fields first.
      if (has_visited_) return fail(damaged_log("a delta whose head follows its changes"));
      head_ += bytes;
    }
    return {};
  }

  Status add_change(std::string_view bytes) {
    if (part_.size() >= reading_.part_bytes) {
      TRY_ASSIGN(Delta part, read_part());
      part.continues = has_visited_ = true;
      TRY(visit_(part));
      part_.clear();
    }
    part_ += bytes;
    return {};
  }

  Result<Delta> read_part() {
    part_ += head_;
    TRY_ASSIGN(Delta part, read_delta(part_, reading_.wanted));
    if (part.changes.empty()) return part;
    if (part.changes.front().id.revision <= last_change_)
      return fail(damaged_log("revisions that do not ascend"));
    last_change_ = part.changes.back().id.revision;
    return part;
  }

  const VisitDelta& visit_;
  const LogReading& reading_;
  std::string head_;  // The three strings hold encoded fields.
  std::string part_;
  std::string writes_;
  RevisionPair last_change_{Revision(-1), 0};
  bool has_visited_ = false;
};

}  // namespace

void write_delta(const Delta& delta, const std::function<void(std::string_view slice)>& take) {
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
  std::string pending;
  const auto pass_full_slices = [&] {
    std::size_t passed = 0;
    for (; pending.size() - passed > kLogSliceBytes; passed += kLogSliceBytes)
      take(std::string_view(pending).substr(passed, kLogSliceBytes));
    pending.erase(0, passed);
  };
  WireWriter(pending).bytes_header(kLogDeltas, size);
  pending += head;
  for (const mvcc::Change& change : delta.changes) {
    append(pending, change);
    pass_full_slices();
  }
  for (const BucketWrite& write : delta.writes) {
    append(pending, write);
    pass_full_slices();
  }
  WireWriter(pending).bool_if(delta_field::kWhole, delta.whole);
  pass_full_slices();
  take(pending);
}

void append_delta(std::string& log, const Delta& delta) {
  write_delta(delta, [&](std::string_view slice) { log += slice; });
}

Result<std::vector<Delta>> read_log(std::string_view log) {
  std::vector<Delta> deltas;
  TRY(read_fields(log, [&](const WireField& field) -> Status {
    if (!is_bytes(field, kLogDeltas)) return {};
    auto delta = read_delta(field.bytes);
    if (!delta) return fail(delta.error());
    deltas.push_back(std::move(*delta));
    return {};
  }));
  return deltas;
}

Status visit_log(const LogSource& source, const VisitDelta& visit, const LogReading& reading) {
  for (FieldStream stream(source);;) {
    TRY_ASSIGN(const auto field, stream.peek());
    if (!field) return {};
    TRY(stream.take(field->header_bytes));
    const bool is_delta = field->number == kLogDeltas && field->type == WireType::kBytes;
    if (is_delta && field->content_bytes > reading.part_bytes) {
      TRY(DeltaSplitter(visit, reading).read(stream, field->content_bytes));
      continue;
    }
    TRY_ASSIGN(const std::string_view bytes, stream.take(field->content_bytes));
    if (!is_delta) continue;
    TRY_ASSIGN(const Delta delta, read_delta(bytes, reading.wanted));
    TRY(visit(delta));
  }
}

}  // namespace etcd::archive
