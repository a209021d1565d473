// Wal: etcd's write-ahead log, the truth about what this member has promised. Opened, appended to,
// cut into segments, and released from the front.
//
// Owner: one thread at a time (the disk stage). Every call blocks for the disk.
// Durability: what save() was given is durable once sync() returned success; save_snapshot() syncs
// by itself. After a failure of one of these three all of them fail: the caller must end the
// process, since what a failed sync left behind is unknown. The exception is a write that has only
// found no space: see has_unwritten(). Invariants: entries in the file are consecutive, but for a
// step back that replaces what it overlaps; the segment that is appended to was begun by this
// implementation and holds zeros behind its last record; a marker stands wherever writing went on
// after a sync, and only there (docs/decisions/0001-torn-tail-or-damage.md). Format: record.h; Go's
// etcd 3.6 and 3.7 read what this writes, and the other way round. Errors: those of the file
// system; kCorrupt for damage.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "raft/entries.h"
#include "raft/types.h"
#include "wal/log_reader.h"
#include "wal/record.h"
#include "wal/segment.h"
#include "wal/zero_fill.h"

namespace etcd::wal {

struct Options {
  // A segment is cut once it is this long; so much is allocated for it beforehand.
  std::uint64_t segment_bytes = 64'000'000;
  // A number that no client can guess; it tells our markers from bytes that a client put into a value. 0: drawn from the machine's random
  // source. Used only for a log that has none yet.
  std::uint64_t marker_key = 0;
  // The log writes so many zeros at a time ahead of its records (zero_fill.h). 0: none.
  std::uint64_t zero_fill_bytes = 0;
  // Whether a write that finds no space may be repeated. See base::is_local().
  bool retries_writes = false;
};

// Unsynced writes at the end of the log that a crash had left incomplete, and that were removed when it was opened.
struct Repair {
  std::string path;  // the segment; if there was room, <path>.broken is a copy of how it was
  std::uint64_t offset = 0;   // what was behind this was removed
  std::uint64_t removed = 0;  // bytes, up to the last that was not zero
};

// What a new log has in it from the start.
struct Beginning {
  raft::HardState hard_state = {};
  raft::Entries entries = {};  // from index 1 on
};

struct Opened;

class Wal {
 public:
  // Makes `folder` with a log in it that has this beginning, durably and all at once: after a crash it is there whole or not at all. kExists if there
  // is one.
  static Result<std::unique_ptr<Wal>> create(base::FileSystem& files, const std::string& folder, const Metadata& metadata,
                                             const Options& options = {}, const Beginning& beginning = {});
  // Reads everything behind the snapshot `from`, which must be one that valid_snapshots() lists
  // (index and term count) or {0, 0}; removes a torn tail; makes durable what it returns. kNotExist
  // without a log, kLocked if a process has it open, kCorrupt for damage: a damaged log is not
  // changed. Needs no space for a whole segment, nor for a copy of a torn one.
  static Result<Opened> open(base::FileSystem& files, const std::string& folder, const Snapshot& from, const Options& options = {});
  // Releases the segments; syncs nothing.
  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  // Appends the entries, then the hard state, in one write. Entries begin at most one behind the
  // last entry, and replace what the log has from their first index on. Starts a new segment, which
  // also syncs, when this one is full and the disk has space for another file.
  Status save(const std::optional<raft::HardState>& hard_state, const raft::Entries& entries);
  // Appends a record of the snapshot, whose file is durable already, and syncs. conf_state is that of its index.
  Status save_snapshot(const Snapshot& snapshot);
  // Makes everything saved durable; does nothing if it is.
  Status sync();

  // True after save() or save_snapshot() has failed with kNoSpace, but the log keeps the records in
  // memory. Then call nothing that writes until write_unwritten() has succeeded. It writes the same
  // bytes to the same place, so the file has a torn tail at worst. It does not sync.
  // A write that has stopped within a sector is never repeated: see has_stopped_within_sector().
  bool has_unwritten() const { return !failure_ && !frames_.bytes().empty(); }
  Status write_unwritten();

  // Allocates what a save() or save_snapshot() of so many bytes needs. After kNoSpace the log is as
  // before, and the call may be repeated.
  Status make_space(std::uint64_t bytes);
  // Makes segments no longer than `bytes`, or than the options say, and gives back what is
  // allocated beyond that. It fails as sync() does.
  Status limit_segments(std::uint64_t bytes);

  // Syncs and continues in a new segment, unless no file finds space. It fails as sync() does.
  Status begin_segment();
  // Returns where the last record ends, if everything is durable.
  std::optional<Position> durable_end() const {
    return synced_ ? std::optional(Position{segments_.back().name.sequence, offset_})
                   : std::nullopt;
  }

  // Allocates the next segment beforehand, so that save() need not. For a quiet moment, when wants_next_segment(). A failure (kNoSpace, above all)
  // does no harm yet: the log goes on in the segment that it has, and when that is full in one that takes its space as it grows.
  Status prepare_next_segment();
  bool wants_next_segment() const {
    return !next_ && !prepare_failed_ && offset_ > segment_bytes_ / 2;
  }

  // Gives up the locks of the segments that hold nothing behind `index`, but for the last of those; purge_segments() may then remove them.
  void release_to(LogIndex index);

  // Bytes appended since the log was opened, for metrics.
  std::uint64_t bytes_written() const { return bytes_written_; }
  LogIndex last_index() const { return last_index_; }
  // The sequence number of the oldest segment that is not released.
  std::uint64_t first_sequence() const { return segments_.front().name.sequence; }
  const SegmentName& newest_segment() const { return segments_.back().name; }
  // The segment that is appended to.
  const std::string& segment_path() const { return segments_.back().file->path(); }

 private:
  Wal(base::FileSystem& files, std::string folder, const Metadata& metadata, const Options& options);

  base::File& tail() { return *segments_.back().file; }
  Status write_first_segment(const std::string& folder, const Beginning& beginning);
  Status resume(const LogEnd& end);
  Status settle_tail(const LogEnd& end);
  // Appends what `fill` gives to the frames, behind a marker where one is due.
  template <typename Fill>
  Status append(Fill fill);
  void append_head();
  void append_entry(const raft::Entry& entry);
  void append_hard_state();
  void append_snapshot(const Snapshot& snapshot);
  Status flush(base::File& file);
  Status flush_tail();
  void fill_ahead();
  Status open_next();
  Status cut_if_possible();
  Status cut();
  enum class IfFull : std::uint8_t { kFail, kStay };  // In the present segment.
  Status continue_in_next(IfFull if_full);
  Status add_segment(const SegmentName& name);

  // Runs `change` unless an earlier one failed, and remembers if it fails.
  template <typename Change>
  Status guarded(Change change);

  base::FileSystem& files_;
  std::string folder_;
  Metadata metadata_;
  Options options_;
  std::uint64_t marker_key_;
  std::uint64_t segment_bytes_ = options_.segment_bytes;
  std::uint64_t allocated_ = 0;  // The last segment has at least so many bytes.
  ZeroFill zero_fill_{options_.zero_fill_bytes};
  std::vector<OpenSegment> segments_;  // those with a lock, oldest first; the last is appended to
  std::unique_ptr<base::File> next_;   // prepared, not yet part of the log
  bool prepare_failed_ = false;        // since the last cut
  FrameWriter frames_{0};              // gathered, not yet written
  std::uint64_t offset_ = 0;           // where the next frame goes
  bool synced_ = true;                 // everything before offset_ is durable
  LogIndex last_index_;
  raft::HardState hard_state_;
  std::uint64_t bytes_written_ = 0;
  bool may_retry_ = false;  // The error of the present call leaves the log usable.
  std::optional<Error> failure_;
};

struct Opened {
  std::unique_ptr<Wal> wal;
  Metadata metadata;
  raft::HardState hard_state;
  std::vector<raft::Entry> entries;  // consecutive, from the first behind the snapshot
  // Go's etcd has written to the log, and this implementation no entry since then: the db may be
  // ahead.
  bool is_of_go = false;
  std::optional<Repair> repair;
  // The log has records of these snapshots behind `from`, too. Each counts once the commit index
  // has reached it.
  std::vector<LogIndex> later_snapshots;
};

// Removes the segments that Go's etcd had prepared when it was killed. It may have gone on in a
// segment of this implementation: only these files show that, so open() leaves them there.
Status remove_segments_prepared_by_go(base::FileSystem& files, const std::string& folder);
bool has_segments_prepared_by_go(base::FileSystem& files, const std::string& folder);

// True if there is a log in the folder, or if the folder cannot be read: a new log must not take
// the place of one that is there. A first segment that is blank (blank_segments.h) is not a log.
bool exists(base::FileSystem& files, const std::string& folder);

// The snapshots that the log has records of and that are committed (index at most the last hard state's commit), oldest first; but none that the log has
// gone on without. Reads all of it, changes nothing. {0, 0} is in it while the first segment is. For tools; the server needs the newest.
Result<std::vector<Snapshot>> valid_snapshots(base::FileSystem& files, const std::string& folder);
// The last of them; {0, 0} if there is none. Reads no older segments than the one that it is in.
Result<Snapshot> newest_snapshot(base::FileSystem& files, const std::string& folder);

}  // namespace etcd::wal
