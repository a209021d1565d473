#include "wal/log_reader.h"

#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "wal/segment_reader.h"

namespace etcd::wal {

namespace {

// The metadata of a log, which each segment repeats.
class MetadataCheck {
 public:
  Status take(const Record& record) {
    if (!record.is(RecordType::kMetadata)) return {};
    TRY_ASSIGN(const Metadata metadata, decode_metadata(record.data));
    if (first_ && *first_ != metadata) return fail(Errc::kCorrupt, "wal: conflicting metadata found");
    first_ = metadata;
    return {};
  }
  Metadata value() const { return first_.value_or(Metadata{}); }

 private:
  std::optional<Metadata> first_;
};

// Returns the reader where it stopped. Sets `is_of_go` (see LogEnd) to what holds behind the
// segment; one of this implementation begins with a marker. Its entries follow a second
// marker, which Go's etcd does not write if it continues in that segment.
Result<SegmentReader> read_segment(const OpenSegment& segment, std::uint32_t crc,
                                   MetadataCheck& metadata, bool& is_of_go,
                                   const std::function<Status(const Record&)>& visit) {
  TRY_ASSIGN(const std::uint64_t size, segment.file->size());
  SegmentReader reader(*segment.file, size, crc);
  for (std::size_t markers = 0;;) {
    TRY_ASSIGN(std::optional<Record> record, reader.next());
    const bool go_began_it = !reader.marker();
    if (!record) {
      is_of_go = is_of_go || go_began_it;
      return reader;
    }
    TRY(metadata.take(*record));
    record->is_of_go = go_began_it;
    if (Marker::decode(*record)) ++markers;
    if (record->is(RecordType::kEntry) && markers > 1) is_of_go = false;
    TRY(visit(*record));
  }
}

// All segments but the last were synced whole before the next got its name.
Status expect_whole(const OpenSegment& segment, const SegmentReader& reader) {
  if (reader.stop_reason() == StopReason::kEnd && reader.has_head()) return {};
  return fail(damage(*segment.file, reader));
}

}  // namespace

Result<std::vector<OpenSegment>> open_segments(base::FileSystem& files, const std::string& folder, const std::vector<SegmentName>& names,
                                               base::OpenMode mode) {
  std::vector<OpenSegment> segments;
  for (const SegmentName& name : names) {
    TRY_ASSIGN(auto file, files.open(base::join_path(folder, name.text()), mode));
    if (mode != base::OpenMode::kRead) TRY(file->try_lock());
    segments.push_back({name, std::move(file)});
  }
  return segments;
}

Result<LogEnd> read_log(const std::vector<OpenSegment>& segments, const std::function<Status(const Record&)>& visit) {
  CHECK(!segments.empty());
  MetadataCheck metadata;
  bool is_of_go = false;
  std::uint32_t crc = 0;
  for (const OpenSegment& segment : segments) {
    TRY_ASSIGN(const SegmentReader reader, read_segment(segment, crc, metadata, is_of_go, visit));
    crc = reader.crc();
    if (&segment == &segments.back()) {
      TRY_ASSIGN(const Tail tail, judge_tail(*segment.file, reader));
      return LogEnd{tail, crc, reader.marker(), metadata.value(), is_of_go};
    }
    TRY(expect_whole(segment, reader));
  }
  return LogEnd{};
}

Status read_last_segment(const OpenSegment& segment, const std::function<Status(const Record&)>& visit) {
  MetadataCheck metadata;
  bool is_of_go = false;
  TRY_ASSIGN(const SegmentReader reader, read_segment(segment, 0, metadata, is_of_go, visit));
  TRY(judge_tail(*segment.file, reader));
  return {};
}

Status read_whole_segment(const OpenSegment& segment, const std::function<Status(const Record&)>& visit) {
  MetadataCheck metadata;
  bool is_of_go = false;
  TRY_ASSIGN(const SegmentReader reader, read_segment(segment, 0, metadata, is_of_go, visit));
  return expect_whole(segment, reader);
}

std::vector<SegmentName> without_gap(std::vector<SegmentName> segments) {
  std::size_t first = segments.empty() ? 0 : segments.size() - 1;
  while (first > 0 && segments[first - 1].sequence + 1 == segments[first].sequence) --first;
  segments.erase(segments.begin(), std::next(segments.begin(), static_cast<std::ptrdiff_t>(first)));
  return segments;
}

std::string describe_gap(const SegmentName& before, const SegmentName& after) {
  return "the segments between " + before.text() + " and " + after.text() + " are missing";
}

Result<std::vector<SegmentName>> segments_from(const std::vector<SegmentName>& all,
                                               LogIndex index) {
  if (all.empty()) return fail(Errc::kNotExist, "wal: file not found");
  std::vector<SegmentName> names = without_gap(all);
  const auto first = std::find_if(names.rbegin(), names.rend(), [&](const SegmentName& name) {
    return name.first_index <= index;
  });
  if (first == names.rend()) {
    const std::size_t older = all.size() - names.size();
    const std::string cause = older > 0
                                  ? describe_gap(all[older - 1], all[older])
                                  : "the segments before " + all.front().text() + " are missing";
    return fail(Errc::kCorrupt, "wal: file not found which matches the snapshot index '" +
                                    std::to_string(index.value) + "': " + cause);
  }
  names.erase(names.begin(), std::prev(first.base()));
  return names;
}

}  // namespace etcd::wal
