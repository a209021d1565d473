// The log of an archive: what has changed between raft indexes. docs/internals/formats.md#archive
// has the protobuf messages. Encoded logs that are joined end to end are again a log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "mvcc/changes.h"

namespace etcd::archive {

// The newest revision at a time.
struct Moment {
  std::int64_t time_ms = 0;  // It counts from 1970, by the writing member's clock.
  Revision revision;
  // The changes since the moment before happened after this time. With 0, they have just happened.
  std::int64_t since_ms = 0;

  // A member that does not store notes the revision once a second, which counts as exact.
  bool has_exact_time() const { return since_ms == 0 || time_ms - since_ms <= 2'500; }

  friend bool operator==(const Moment&, const Moment&) = default;
};

// A change in a bucket of the db other than `key`.
struct BucketWrite {
  std::string_view bucket;
  std::string_view key;
  std::optional<std::string_view> value;  // Without a value, the key is erased.
  // This was the newest revision after the write's entry. It is 0 if that is not known.
  Revision revision = {};

  friend bool operator==(const BucketWrite&, const BucketWrite&) = default;
};

// The changes of the entries in (from, to]. It fits a state with from <= its index < to: of that it
// repeats what the state has already. The views lie in the decoded bytes.
struct Delta {
  LogIndex from = {};
  LogIndex to = {};
  std::vector<Moment> moments = {};        // They are in the order of writing.
  std::vector<mvcc::Change> changes = {};  // These changes of keys ascend.
  std::vector<BucketWrite> writes = {};    // They are in the order of the log.
  bool whole = false;                      // `writes` are all that these buckets hold
  std::uint64_t chain = 0;                 // This id of its chain is 0 in version 1.
  // A member's WAL can continue from `to` only with these two. Older releases leave both at 0.
  Term term = {};           // This is the term of the entry at `to`.
  Revision compacted = {};  // This is the compact revision at `to`, or 0 if there is none.
  bool continues = false;   // More parts of this delta follow: see visit_log().
};

// The most that a log file may hold, decompressed.
inline constexpr std::size_t kMaxLogBytes = std::size_t{256} << 20;

inline constexpr std::size_t kLogSliceBytes = 64 << 10;
// Encodes the delta in slices of up to kLogSliceBytes, so that it is never in memory as a whole.
void write_delta(const Delta& delta, const std::function<void(std::string_view slice)>& take);
void append_delta(std::string& log, const Delta& delta);
// Every delta of a log; they need not follow each other. `log` must outlive the result. Errors:
// kCorrupt, also for numbers that cannot be true.
Result<std::vector<Delta>> read_log(std::string_view log);

// Returns the next bytes of a log, or no bytes at its end.
using LogSource = std::function<Result<std::string_view>()>;
// The views of the delta are valid during the call. An error cancels the reading.
using VisitDelta = std::function<Status(const Delta& delta)>;
struct LogReading {
  // A part that lacks these bytes, such as a key, comes without its changes.
  std::string_view wanted = {};
  std::size_t part_bytes = std::size_t{512} << 10;
};
// Like read_log(), but holds little of the log at a time. A large delta comes in parts, each with
// all numbers and moments, and with at least one change. Only the last part has `writes` and
// `whole`. A part may end within a revision.
Status visit_log(const LogSource& source, const VisitDelta& visit, const LogReading& reading = {});

}  // namespace etcd::archive
