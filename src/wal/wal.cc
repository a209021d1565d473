#include "wal/wal.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/data_files.h"
#include "base/failpoint.h"
#include "base/new_folders.h"
#include "base/plant.h"
#include "base/random_number.h"
#include "base/wire.h"
#include "raft/codec.h"
#include "wal/blank_segments.h"
#include "wal/replay.h"
#include "wal/segment_reader.h"
#include "wal/tail.h"

namespace etcd::wal {

namespace {

using base::FileSystem;
using base::OpenMode;

constexpr std::size_t kRewriteBytes = 256 * 1024;
// The page cache may keep one write as one folio, and each later sync looks through all of that.
constexpr std::size_t kZerosInOneWrite = 32 * 1024;

constexpr std::uint64_t kFileBlockBytes = 4096;

std::uint64_t whole_blocks(std::uint64_t bytes) {
  return (bytes + kFileBlockBytes - 1) / kFileBlockBytes * kFileBlockBytes;
}

std::uint64_t draw_marker_key() {
  return base::random_number() | 1;
}

// Writes the bytes [begin, end) once more. After a sync that failed, the cache may pass for synced what the disk never got; the next sync
// would not write it. This one will.
Status rewrite(base::File& file, std::uint64_t begin, std::uint64_t end) {
  ReadWindow window(file);
  while (begin < end) {
    TRY_ASSIGN(const std::string_view bytes, window.read(begin, std::min<std::uint64_t>(kRewriteBytes, end - begin)));
    if (bytes.empty()) return fail(Errc::kIo, "pread " + file.path() + ": the file became shorter");
    TRY(file.pwrite(begin, bytes));
    begin += bytes.size();
  }
  return {};
}

// Space that can't be had now may be there when it is written to. What a disk has given before it says that it is full goes back to it: the db needs
// it, too.
Status allocate_if_possible(base::File& file, std::uint64_t size) {
  TRY_ASSIGN(const std::uint64_t before, file.size());
  if (before >= size) return {};
  const Status allocated = file.allocate(size);
  if (allocated || allocated.error().code != Errc::kNoSpace) return allocated;
  return file.truncate(before);
}

// For a step that can be left out. At its quota, btrfs even refuses to truncate a file.
Status unless_full(const Status& step) {
  return !step && step.error().code == Errc::kNoSpace ? Status() : step;
}

Status remove_if_there(FileSystem& files, const std::string& path) {
  return files.exists(path) ? files.remove(path) : Status();
}

std::string without_slash(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

}  // namespace

Wal::Wal(FileSystem& files, std::string folder, const Metadata& metadata, const Options& options)
    : files_(files),
      folder_(std::move(folder)),
      metadata_(metadata),
      options_(options),
      marker_key_(options.marker_key != 0 ? options.marker_key : draw_marker_key()) {}

Wal::~Wal() {
  if (next_) (void)files_.remove(next_->path());
}

Result<std::unique_ptr<Wal>> Wal::create(FileSystem& files, const std::string& folder, const Metadata& metadata, const Options& options,
                                         const Beginning& beginning) {
  const std::string path = without_slash(folder);
  if (exists(files, path)) return fail(Errc::kExists, "wal: there is a log in " + path);
  // etcd prepares a whole folder under this name, and may have been stopped meanwhile.
  const std::string left_by_etcd = path + data_files::kUnfinishedSuffix;
  if (files.exists(left_by_etcd)) TRY(files.remove_all(left_by_etcd));
  TRY(base::make_durable_folder(files, path));
  // The folder may be there since an earlier attempt that ended before its name was synced.
  TRY(files.sync_directory(base::parent_path(path)));
  TRY(remove_segments_prepared_by_go(files, path));
  std::unique_ptr<Wal> wal(new Wal(files, path, metadata, options));
  TRY(wal->write_first_segment(path, beginning));
  TRY(wal->add_segment({0, LogIndex(0)}));
  return wal;
}

// The folder itself stays: it may be a disk of its own, which can be neither removed nor renamed.
Status Wal::write_first_segment(const std::string& folder, const Beginning& beginning) {
  const std::string temporary = base::join_path(folder, data_files::kNextSegment);
  TRY_ASSIGN(const auto file, files_.open(temporary, OpenMode::kCreateTruncate));
  TRY(file->allocate(options_.segment_bytes));
  append_head();
  for (const raft::Entry& entry : beginning.entries) append_entry(entry);
  hard_state_ = beginning.hard_state;
  if (hard_state_ != raft::HardState{}) append_hard_state();
  TRY(flush(*file));
  TRY(file->sync());
  TRY(files_.rename(temporary, base::join_path(folder, SegmentName{}.text())));
  return files_.sync_directory(folder);
}

Result<Opened> Wal::open(FileSystem& files, const std::string& folder, const Snapshot& from, const Options& options) {
  const std::string path = without_slash(folder);
  TRY_ASSIGN(const auto all, list_segments(files, path));
  TRY_ASSIGN(const auto names, segments_from(all, from.index));
  TRY_ASSIGN(auto segments, open_segments(files, path, names, OpenMode::kReadWrite));
  Replay replay(from);
  TRY_ASSIGN(const LogEnd end, read_log(segments, [&](const Record& record) { return replay.take(record); }));
  if (!replay.found_snapshot()) return fail(Errc::kCorrupt, "wal: snapshot not found");

  std::unique_ptr<Wal> wal(new Wal(files, path, end.metadata, options));
  wal->segments_ = std::move(segments);
  wal->last_index_ = replay.last_index();
  wal->hard_state_ = replay.hard_state();
  std::optional<Repair> repair;
  if (end.tail.is_torn()) repair = Repair{wal->segment_path(), end.tail.end, end.tail.used - end.tail.end};
  const bool go_was_killed = has_segments_prepared_by_go(files, path);
  TRY(wal->resume(end));
  return Opened{.wal = std::move(wal),
                .metadata = end.metadata,
                .hard_state = replay.hard_state(),
                .entries = std::move(replay.entries()),
                .is_of_go = end.is_of_go || go_was_killed,
                .repair = std::move(repair),
                .later_snapshots = std::move(replay.later_snapshots())};
}

Status Wal::resume(const LogEnd& end) {
  TRY(settle_tail(end));
  offset_ = end.tail.end;
  frames_ = FrameWriter(end.crc);
  TRY(remove_if_there(files_, base::join_path(folder_, data_files::kNextSegment)));
  if (end.marker) {
    marker_key_ = end.marker->key;
    return {};
  }
  // Go's etcd has begun this segment: damage in it could later not be told from a torn tail. The
  // next one may need the space of those that Go has prepared.
  TRY(remove_segments_prepared_by_go(files_, folder_));
  return cut();
}

// Makes everything that was read durable, and everything behind it zeros.
Status Wal::settle_tail(const LogEnd& end) {
  if (end.tail.is_torn()) TRY(remove_torn_tail(files_, tail(), end.tail));
  TRY(allocate_if_possible(tail(), options_.segment_bytes));
  TRY(rewrite(tail(), end.marker ? end.marker->offset : 0, end.tail.end));
  TRY(tail().sync());
  TRY(files_.sync_directory(folder_));
  return files_.sync_directory(base::parent_path(folder_));
}

template <typename Change>
Status Wal::guarded(Change change) {
  if (failure_) return fail(*failure_);
  Status status = change();
  if (!status && !std::exchange(may_retry_, false)) failure_ = status.error();
  return status;
}

template <typename Fill>
Status Wal::append(Fill fill) {
  if (synced_) frames_.append_crc(Marker{marker_key_, offset_}.encode());
  synced_ = false;
  fill();
  return flush_tail();
}

Status Wal::flush_tail() {
  const Status written = flush(tail());
  may_retry_ = !written && written.error().code == Errc::kNoSpace && options_.retries_writes &&
               !has_stopped_within_sector(tail(), offset_, frames_.bytes()).value_or(true);
  return written;
}

Status Wal::write_unwritten() {
  return guarded([&] { return flush_tail(); });
}

Status Wal::save(const std::optional<raft::HardState>& hard_state, const raft::Entries& entries) {
  const bool new_state = hard_state && *hard_state != raft::HardState{};
  if (!new_state && entries.empty()) return {};
  return guarded([&]() -> Status {
    TRY(append([&] {
      for (const raft::Entry& entry : entries) append_entry(entry);
      if (new_state) hard_state_ = *hard_state;
      if (new_state) append_hard_state();
    }));
    return offset_ < segment_bytes_ ? Status() : cut_if_possible();
  });
}

Status Wal::save_snapshot(const Snapshot& snapshot) {
  return guarded([&]() -> Status {
    last_index_ = std::max(last_index_, snapshot.index);
    TRY(append([&] { append_snapshot(snapshot); }));
    TRY(tail().sync_data());
    synced_ = true;
    return {};
  });
}

Status Wal::sync() {
  return guarded([&]() -> Status {
    if (synced_) return {};
    if (has_unwritten()) TRY(flush(tail()));
    fill_ahead();
    FAILPOINT(walBeforeSync);
    TRY(tail().sync_data());
    FAILPOINT(walAfterSync);
    synced_ = true;
    return {};
  });
}

// The file ends with a whole block: Go's etcd takes a part of a frame's length for a torn write.
Status Wal::make_space(std::uint64_t bytes) {
  if (offset_ + bytes <= allocated_) return {};
  const std::uint64_t wanted = whole_blocks(offset_ + bytes);
  TRY(allocate_if_possible(tail(), wanted));
  TRY_ASSIGN(allocated_, tail().size());
  if (allocated_ >= wanted) return {};
  return fail(Errc::kNoSpace, "fallocate " + segment_path() + ": no space left on device");
}

Status Wal::limit_segments(std::uint64_t bytes) {
  return guarded([&]() -> Status {
    segment_bytes_ =
        std::min(whole_blocks(std::min(bytes, options_.segment_bytes)), options_.segment_bytes);
    prepare_failed_ = false;
    allocated_ = 0;
    next_.reset();
    TRY(remove_if_there(files_, base::join_path(folder_, data_files::kNextSegment)));
    if (segment_bytes_ == options_.segment_bytes)
      return allocate_if_possible(tail(), segment_bytes_);
    TRY_ASSIGN(const std::uint64_t size, tail().size());
    return unless_full(tail().truncate(std::min(size, whole_blocks(offset_) + segment_bytes_)));
  });
}

Status Wal::begin_segment() {
  return guarded([&] { return cut_if_possible(); });
}

// What a segment begins with. Its marker gives the log's key to those who read on from here.
void Wal::append_head() {
  std::string metadata;
  encode(metadata_, metadata);
  frames_.append_crc();
  frames_.append(RecordType::kMetadata, metadata);
  if (segments_.empty()) append_snapshot({});
  if (hard_state_ != raft::HardState{}) append_hard_state();
  frames_.append_crc(Marker{marker_key_, frames_.bytes().size()}.encode());
}

void Wal::append_entry(const raft::Entry& entry) {
  CHECK(entry.index <= last_index_.next(), entry.index, last_index_);
  std::string head;
  raft::encode({entry.term, entry.index, entry.type, {}}, head);
  if (!entry.data.empty()) base::WireWriter(head).bytes_header(4, entry.data.size());
  frames_.append(RecordType::kEntry, head, entry.data.view());
  last_index_ = entry.index;
}

void Wal::append_hard_state() {
  std::string bytes;
  raft::encode(hard_state_, bytes);
  frames_.append(RecordType::kHardState, bytes);
}

void Wal::append_snapshot(const Snapshot& snapshot) {
  std::string bytes;
  encode(snapshot, bytes);
  frames_.append(RecordType::kSnapshot, bytes);
}

Status Wal::flush(base::File& file) {
  TRY(file.pwrite(offset_, frames_.bytes()));
  offset_ += frames_.bytes().size();
  bytes_written_ += frames_.bytes().size();
  frames_.clear();
  return {};
}

// The zeros never make the file longer. A write that fails leaves zeros too, so it does no harm.
void Wal::fill_ahead() {
  const std::optional<ZeroFill::Range> range = zero_fill_.before_sync(offset_);
  if (!range) return;
  const std::uint64_t end = std::min(range->end, tail().size().value_or(0));
  const std::string zeros(kZerosInOneWrite, '\0');
  for (std::uint64_t at = range->begin; at < end; at += zeros.size()) {
    if (!tail().pwrite(at, std::string_view(zeros).substr(0, end - at))) return;
  }
}

Status Wal::prepare_next_segment() {
  if (next_) return {};
  prepare_failed_ = true;  // unless it comes to the end
  const std::string path = base::join_path(folder_, data_files::kNextSegment);
  TRY_ASSIGN(auto file, files_.open(path, OpenMode::kCreateTruncate));
  if (Status allocated = file->allocate(segment_bytes_); !allocated) {
    file.reset();
    (void)files_.remove(path);
    return allocated;
  }
  prepare_failed_ = false;
  next_ = std::move(file);
  return {};
}

// The first block is written, so that the head finds space in any case.
Status Wal::open_next() {
  TRY_ASSIGN(auto file, files_.open(base::join_path(folder_, data_files::kNextSegment),
                                    OpenMode::kCreateTruncate));
  TRY(allocate_if_possible(*file, segment_bytes_));
  TRY_ASSIGN(const std::uint64_t size, file->size());
  if (size == 0) TRY(file->pwrite(0, std::string(kFileBlockBytes, '\0')));
  next_ = std::move(file);
  return {};
}

// Without space for another file, the present segment grows.
Status Wal::cut_if_possible() {
  Status prepared = next_ ? Status() : open_next();
  if (prepared) prepared = tail().truncate(offset_);
  return prepared ? continue_in_next(IfFull::kStay) : unless_full(prepared);
}

Status Wal::cut() {
  TRY(tail().truncate(offset_));
  return continue_in_next(IfFull::kFail);
}

// The old segment is durable whole before the new one has a name, and the new one's head before
// that too. On a full disk there may still be space for what is written next.
Status Wal::continue_in_next(IfFull if_full) {
  CHECK(!has_unwritten());
  TRY(tail().sync());
  if (!next_) TRY(open_next());
  prepare_failed_ = false;
  const FrameWriter old_frames = frames_;
  const std::uint64_t old_end = offset_;
  offset_ = allocated_ = 0;
  append_head();
  const SegmentName name{segments_.back().name.sequence + 1, last_index_.next()};
  Status named = flush(*next_);
  if (named) {
    TRY(next_->sync());
    named = files_.rename(next_->path(), base::join_path(folder_, name.text()));
  }
  if (!named && named.error().code == Errc::kNoSpace && if_full == IfFull::kStay) {
    frames_ = old_frames;
    offset_ = old_end;
    synced_ = true;
    next_.reset();
    return remove_if_there(files_, base::join_path(folder_, data_files::kNextSegment));
  }
  TRY(named);
  if (!PLANTED(wal_segment_has_no_durable_name)) TRY(files_.sync_directory(folder_));
  zero_fill_.restart();
  next_.reset();
  return add_segment(name);
}

Status Wal::add_segment(const SegmentName& name) {
  TRY_ASSIGN(auto opened, open_segments(files_, folder_, {name}, OpenMode::kReadWrite));
  segments_.push_back(std::move(opened.front()));
  synced_ = true;
  return {};
}

void Wal::release_to(LogIndex index) {
  std::size_t released = segments_.size() - 1;
  for (std::size_t i = 0; i < segments_.size(); ++i) {
    if (segments_[i].name.first_index < index) continue;
    released = i > 0 ? i - 1 : 0;
    break;
  }
  segments_.erase(segments_.begin(), std::next(segments_.begin(), static_cast<std::ptrdiff_t>(released)));
}

bool has_segments_prepared_by_go(FileSystem& files, const std::string& folder) {
  return std::ranges::any_of(data_files::kNextSegmentsOfGo, [&](const char* name) {
    return files.exists(base::join_path(folder, name));
  });
}

Status remove_segments_prepared_by_go(FileSystem& files, const std::string& folder) {
  if (!has_segments_prepared_by_go(files, folder)) return {};
  for (const char* name : data_files::kNextSegmentsOfGo) {
    TRY(remove_if_there(files, base::join_path(folder, name)));
  }
  return files.sync_directory(folder);
}

bool exists(FileSystem& files, const std::string& folder) {
  const auto segments = list_segments(files, folder);
  if (!segments) return true;
  if (*segments != std::vector{SegmentName{}}) return !segments->empty();
  return !is_blank(files, folder, SegmentName{}).value_or(false);
}

}  // namespace etcd::wal
